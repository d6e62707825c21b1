package measure

// PWave returns the correlation of the signal ahead of the beat with the dominant beat's P wave, in 1/One.
func (b *Beat) PWave() int32 { return b.relative.p }
