package record

import (
	"bytes"
	"fmt"
)

// Reply is what became of one asked gateway: a line of the list that TALLY and END name.
type Reply struct {
	_          struct{} `cbor:",toarray"`
	Gateway    string   // "gateway/gw-1"
	Code       Code     // CodeValid: in the sum; else why not, as in Excluded
	Answers    [][]byte // its signed ANSWER; none if it was silent, two if it has signed two
	Objections [][]byte // signed VERDICTs of those who did not find it valid
}

const (
	// MaxReplies bounds the bytes of a list, which travels as a blob.
	MaxReplies = 8 << 20
	maxAnswers = 2
)

// check is for the line after these.
func (r *Reply) check(before []Reply) error {
	role, _, err := SplitPath(r.Gateway)
	switch {
	case err != nil:
		return err
	case role != RoleGateway || codeNames[r.Code] == "":
		return malformed("list: %s with code %d", r.Gateway, r.Code)
	case len(r.Answers) > maxAnswers || r.Code == CodeValid && (len(r.Answers) != 1 || len(r.Objections) > 0):
		return malformed("list: %d answers of %s, which is %s", len(r.Answers), r.Gateway, r.Code)
	case len(r.Answers) == 2 && bytes.Equal(r.Answers[0], r.Answers[1]):
		return malformed("list: the same answer of %s twice", r.Gateway)
	case len(before) > 0 && r.Gateway <= before[len(before)-1].Gateway:
		return malformed("list: gateways are not ascending")
	}
	return nil
}

// EncodeReplies gives the bytes whose digest TALLY and END name: one line for every asked
// gateway, ascending.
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
