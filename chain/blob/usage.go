package blob

import "fmt"

// Usage is how much of a quota is used, in bytes.
type Usage struct{ Used, Quota int64 }

// Usage returns the use of the store's quota, including the bytes of [Store.CountExternal].
func (s *Store) Usage() Usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Usage{s.countedLocked(), s.quota}
}

// IsFilling reports whether over 80 % of the quota are used.
func (u Usage) IsFilling() bool { return u.Quota-u.Used < u.Quota/5 }

// IsUsedUp reports whether the quota has filled so far that the largest blob would be refused. A
// store never reaches its quota exactly.
func (u Usage) IsUsedUp() bool { return u.IsFilling() && u.Quota-u.Used < MaxBlob }

// String returns a text such as "900 of 1024 MiB".
func (u Usage) String() string { return fmt.Sprintf("%d of %d MiB", u.Used>>20, u.Quota>>20) }
