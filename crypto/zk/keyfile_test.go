package zk

import (
	"testing"

	"statnet/test/must"
)

func TestAKeyWithOneSigmaForBothListsIsRefused(t *testing.T) {
	comp := compiledOf(t, Answer4, toyShape)
	secret, err := newTrapdoor(comp)
	must.OK(t, err)
	pair, err := keysFrom(comp, secret)
	must.OK(t, err)
	v := &verifying{key: pair.Verifying, circuit: Answer4, public: comp.public}
	must.OK(t, v.check())
	v.key.CommitmentKeys[1].GSigmaNeg = v.key.CommitmentKeys[0].GSigmaNeg
	must.Is(t, v.check(), ErrKeys)
}
