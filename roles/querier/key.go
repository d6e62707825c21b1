package querier

import (
	"statnet/chain/course"
	"statnet/crypto/he"
	"statnet/stat"
)

// resultKey opens the answer to one question, and no other: a sum, or what gateways have sealed
// of a course.
type resultKey struct {
	sum    *he.QuerierKey
	course *course.Key
}

// newKey draws the key of a question under a generation of the collective key.
func (q *Querier) newKey(s stat.Statistic, generation uint64) (k resultKey, err error) {
	if s == stat.Course {
		k.course, err = course.NewKey()
	} else {
		k.sum, err = q.HE.NewQuerierKey(generation)
	}
	return k, err
}

// restoreKey is the inverse of secret.
func (q *Querier) restoreKey(s stat.Statistic, generation uint64, secret []byte) (k resultKey, err error) {
	if s == stat.Course {
		k.course, err = course.ParseKey(secret)
	} else {
		k.sum, err = q.HE.RestoreQuerierKey(generation, secret)
	}
	return k, err
}

// public is the half that others need. QUERY names its SHA-256, and verifiers keep it.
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

// destroy clears what can be cleared.
func (k resultKey) destroy() {
	if k.sum != nil {
		k.sum.Destroy()
	}
}
