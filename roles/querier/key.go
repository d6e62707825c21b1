package querier

import (
	"statnet/chain/trend"
	"statnet/crypto/he"
	"statnet/stat"
)

// resultKey is the one-time key pair of a query. It decrypts either the key-switched aggregate or,
// for a trend, the states that gateways have sealed. Exactly one field is set.
type resultKey struct {
	sum   *he.QuerierKey
	trend *trend.Key
}

// newKey generates the one-time key of a query under a generation of the collective key.
func (q *Querier) newKey(s stat.Statistic, generation uint64) (k resultKey, err error) {
	if s == stat.Trend {
		k.trend, err = trend.NewKey()
	} else {
		k.sum, err = q.HE.NewQuerierKey(generation)
	}
	return k, err
}

// restoreKey parses what [resultKey.secret] has returned.
func (q *Querier) restoreKey(s stat.Statistic, generation uint64, secret []byte) (k resultKey, err error) {
	if s == stat.Trend {
		k.trend, err = trend.ParseKey(secret)
	} else {
		k.sum, err = q.HE.RestoreQuerierKey(generation, secret)
	}
	return k, err
}

// public returns the encoded public key. The QUERY contains its SHA-256, and verifiers store it.
func (k resultKey) public() []byte {
	if k.trend != nil {
		return k.trend.Public()
	}
	return k.sum.Public().Blob()
}

func (k resultKey) secret() ([]byte, error) {
	if k.trend != nil {
		return k.trend.Bytes()
	}
	return k.sum.Export()
}

// destroy zeroes the secret key of an aggregate. The key of a trend cannot be zeroed.
func (k resultKey) destroy() {
	if k.sum != nil {
		k.sum.Destroy()
	}
}
