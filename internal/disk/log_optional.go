package disk

// GetIfIntact is [Bucket.Get] for a value that the owner can do without. If a page around the key
// is damaged it returns nil, and the [Log] stays usable.
func (b Bucket) GetIfIntact(key []byte) []byte {
	root := uint64(b.raw.Root())
	if root == 0 { // the bucket has no page of its own
		return b.raw.Get(key)
	}
	err := Guard(b.log.path, func() error {
		_, err := b.log.treeAt(b.raw.Tx(), root).checkAround(key)
		return err
	})
	if err != nil {
		return nil
	}
	return b.raw.Get(key)
}
