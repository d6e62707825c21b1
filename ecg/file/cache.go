package file

import "encoding/binary"

// sampleCache holds the decoded samples and gaps of a table, so that its text is parsed only once. Each
// is a varint whose lowest bit marks a gap, which is less than the text takes. A nil cache discards them.
type sampleCache struct{ data []byte }

func (c *sampleCache) addSample(uv int32) { c.add(int64(uv) << 1) }
func (c *sampleCache) addGap(n int64)     { c.add(n<<1 | 1) }

func (c *sampleCache) add(v int64) {
	if c != nil {
		c.data = binary.AppendVarint(c.data, v)
	}
}

// runs delivers what was added, as the table did.
func (c *sampleCache) runs(sample func(int32) error, gap func(int64) error) (err error) {
	for rest := c.data; len(rest) > 0 && err == nil; {
		v, n := binary.Varint(rest)
		if rest = rest[n:]; v&1 == 0 {
			err = sample(int32(v >> 1))
		} else {
			err = gap(v >> 1)
		}
	}
	return err
}
