package querier

import (
	"statnet/chain/course"
	"statnet/crypto/he"
	"statnet/stat"
)

// resultKey is the one-time key pair of a query. It decrypts either the key-switched aggregate or,
// for a course, the states that gateways have sealed. Exactly one field is set.
type resultKey struct {
	sum    *he.QuerierKey
	course *course.Key
}

// newKey generates the one-time key of a query under a generation of the collective key.
func (q *Querier) newKey(s stat.Statistic, generation uint64) (k resultKey, err error) {
	if s == stat.Course {
		k.course, err = course.NewKey()
	} else {
		k.sum, err = q.HE.NewQuerierKey(generation)
	}
	return k, err
}

// restoreKey parses what [resultKey.secret] has returned.
func (q *Querier) restoreKey(s stat.Statistic, generation uint64, secret []byte) (k resultKey, err error) {
	if s == stat.Course {
		k.course, err = course.ParseKey(secret)
	} else {
		k.sum, err = q.HE.RestoreQuerierKey(generation, secret)
	}
	return k, err
}

// public returns the encoded public key. The QUERY contains its SHA-256, and verifiers store it.
func (k resultKey) public() []byte {
	if k.course != nil {
		return k.course.Public()
	}
	return k.sum.Public().Blob()
}

func (k resultKey) secret() ([]byte, error) {
	if k.course != nil {
		return k.course.Bytes()
	}
	return k.sum.Export()
}

// destroy zeroes the secret key of an aggregate. The key of a course cannot be zeroed.
func (k resultKey) destroy() {
	if k.sum != nil {
		k.sum.Destroy()
	}
}
