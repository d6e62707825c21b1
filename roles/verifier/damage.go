package verifier

import (
	"statnet/chain/consensus"
	"statnet/chain/record"
	"statnet/chain/samples"
)

// indexSigner signs nothing once the index has met a damaged page. The look-up that met it has found no commitment, and
// the verifier would otherwise object to an honest answer in the moment before it stops.
type indexSigner struct {
	record.Signer
	index *samples.Index
}

// Sign implements [record.Signer].
func (s indexSigner) Sign(msg []byte) ([]byte, error) {
	if err := s.index.Damage(); err != nil {
		return nil, err
	}
	return s.Signer.Sign(msg)
}

// confirmedSigner signs nothing while [consensus.Node.MaySign] forbids it.
type confirmedSigner struct {
	record.Signer
	ledger *consensus.Node
}

// Sign implements [record.Signer].
func (s confirmedSigner) Sign(msg []byte) ([]byte, error) {
	if err := s.ledger.MaySign(); err != nil {
		return nil, err
	}
	return s.Signer.Sign(msg)
}
