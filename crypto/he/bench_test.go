package he

import (
	"testing"

	"statnet/test/must"
)

// 64 statistics of 48 bits: K = 256. Run with
// go test -run '^$' -bench . -benchmem ./crypto/he

func benchNetwork(b *testing.B) (*Context, *network) {
	c := std(b)
	return c, newNetwork(b, c, 1, 3, 2)
}

func benchMessage() []uint16 {
	m := make([]uint16, 256)
	for i := range m {
		m[i] = uint16(i * 37 % 4096)
	}
	return m
}

func benchEncrypt(b *testing.B, serialize bool) {
	_, net := benchNetwork(b)
	e := encryptor(b, net.pk, 0)
	m := benchMessage()
	size := 0
	for b.Loop() {
		ct, _ := encrypted(b, e, m...)
		if serialize {
			size = len(ct.Bytes()) - headerSize
		}
	}
	b.ReportMetric(float64(size), "bytes/op")
}

func BenchmarkEncrypt256(b *testing.B)           { benchEncrypt(b, false) }
func BenchmarkEncrypt256Serialized(b *testing.B) { benchEncrypt(b, true) }

// benchOnline measures the online cost of encryption with a full pool: taking a precomputed encryption
// of zero and adding the message.
func benchOnline(b *testing.B, serialize bool) {
	c, net := benchNetwork(b)
	e := &Encryptor{ctx: c, pk: net.pk, pool: make(chan *zero, 1), done: make(chan struct{})}
	z, err := e.encryptZero()
	must.OK(b, err)
	m := benchMessage()
	for b.Loop() {
		e.pool <- z // the same again: nothing of it is published here
		ct, _ := encrypted(b, e, m...)
		if serialize {
			ct.Bytes()
		}
	}
}

func BenchmarkEncryptOnline256(b *testing.B)           { benchOnline(b, false) }
func BenchmarkEncryptOnline256Serialized(b *testing.B) { benchOnline(b, true) }

func BenchmarkAdd(b *testing.B) {
	_, net := benchNetwork(b)
	ct := net.ciphertext(b, benchMessage()...)
	sum := net.sum(b, 256)
	for b.Loop() {
		sum.n = 0
		must.OK(b, sum.Add(ct))
	}
}

func BenchmarkParseCiphertext(b *testing.B) {
	c, net := benchNetwork(b)
	ct := net.encrypt(b, benchMessage()...)
	for b.Loop() {
		_, err := c.ParseCiphertext(1, ct)
		must.OK(b, err)
	}
}

func BenchmarkMakeShare(b *testing.B) {
	_, net := benchNetwork(b)
	q := net.ask(b, "q", 256, []int{1, 2}, net.encrypt(b, benchMessage()...))
	to := q.public(b)
	for b.Loop() {
		_, err := net.keys[0].makeShare(q.dec, q.sum, to, nil)
		must.OK(b, err)
	}
}

func BenchmarkOpen(b *testing.B) {
	_, net := benchNetwork(b)
	q := net.ask(b, "q", 256, []int{1, 2}, net.encrypt(b, benchMessage()...))
	shares := q.shares(b)
	for b.Loop() {
		_, err := q.key.Decrypt(net.crs.Committee, q.dec, q.prefix, shares)
		must.OK(b, err)
	}
}
