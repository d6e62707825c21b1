package record

import (
	"bytes"
	"fmt"
)

// Reply is the entry of one asked gateway in the list of answers that a TALLY or END names.
type Reply struct {
	_          struct{} `cbor:",toarray"`
	Gateway    string   // "gateway/gw-1"
	Code       Code     // CodeValid if it is in the sum, or else the reason
	Answers    [][]byte // its signed ANSWER; none if it did not respond, two if it equivocated
	Objections [][]byte // signed VERDICTs of the verifiers that object to it
}

const (
	// MaxReplies bounds the bytes of a list, which travels as a blob.
	MaxReplies = 8 << 20
	maxAnswers = 2
)

// check validates an entry that follows the given ones.
func (r *Reply) check(before []Reply) error {
	role, _, err := SplitPath(r.Gateway)
	switch {
	case err != nil:
		return err
	case role != RoleGateway || codeNames[r.Code] == "":
		return malformed("list: %s with code %d", r.Gateway, r.Code)
	case len(r.Answers) > maxAnswers:
		return malformed("list: %d answers of %s, limit %d", len(r.Answers), r.Gateway, maxAnswers)
	case r.Code == CodeValid && len(r.Objections) > 0:
		return malformed("list: objections to %s, which is valid", r.Gateway)
	case r.Code == CodeValid && len(r.Answers) != 1:
		return malformed("list: %d answers of %s, which is %s", len(r.Answers), r.Gateway, r.Code)
	case len(r.Answers) == 2 && bytes.Equal(r.Answers[0], r.Answers[1]):
		return malformed("list: the same answer of %s twice", r.Gateway)
	case len(before) > 0 && r.Gateway <= before[len(before)-1].Gateway:
		return malformed("list: gateways are not ascending")
	}
	return nil
}

// EncodeReplies encodes a list of answers, whose digest a TALLY or END names. It has one entry for
// each asked gateway, ascending by path.
func EncodeReplies(all []Reply) ([]byte, error) {
	for i := range all {
		if err := all[i].check(all[:i]); err != nil {
			return nil, err
		}
	}
	data, err := EncodeSequence(all)
	if len(data) > MaxReplies {
		return nil, fmt.Errorf("%w: list of more than %d bytes", ErrTooLarge, MaxReplies)
	}
	return data, err
}

// DecodeReplies is the inverse of EncodeReplies. The records in it are not decoded.
func DecodeReplies(data []byte) (all []Reply, err error) {
	if len(data) > MaxReplies {
		return nil, fmt.Errorf("%w: list of %d bytes, limit %d", ErrTooLarge, len(data), MaxReplies)
	}
	err = DecodeSequence(data, func(r Reply) error {
		if err := r.check(all); err != nil {
			return err
		}
		all = append(all, r)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}
