package ledger

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
)

// Shown is the output of `statnet ledger show`.
type Shown struct {
	Line
	LeafHash string          `json:"leaf_hash"`
	Payload  json.RawMessage `json:"payload"`
	Leaf     string          `json:"leaf"` // hexadecimal
}

func decodeRecord(index uint64, leaf []byte) (Shown, error) {
	l, e, err := describeLeaf(index, leaf)
	if err != nil {
		return Shown{}, err
	}
	payload, err := json.Marshal(toJSONValue(reflect.ValueOf(e.Payload)))
	if err != nil {
		return Shown{}, fmt.Errorf("leaf %d: %w", index, err)
	}
	hash := record.LeafHash(leaf)
	return Shown{Line: l, LeafHash: hex.EncodeToString(hash[:]), Payload: payload, Leaf: hex.EncodeToString(leaf)}, nil
}

// toJSONValue converts a payload to maps and slices, with byte strings in hexadecimal.
func toJSONValue(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return nil
		}
		return toJSONValue(v.Elem())
	case reflect.Struct:
		out := map[string]any{}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				out[f.Name] = toJSONValue(v.Field(i))
			}
		}
		return out
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			b := make([]byte, v.Len())
			reflect.Copy(reflect.ValueOf(b), v)
			return hex.EncodeToString(b)
		}
		list := make([]any, v.Len())
		for i := range list {
			list[i] = toJSONValue(v.Index(i))
		}
		return list
	}
	switch x := v.Interface().(type) {
	case record.Access:
		return describeAccess(x)
	case fmt.Stringer:
		return x.String()
	}
	return v.Interface()
}

// describeAccess names the ground on which a query covers a stay, or leaves it out.
func describeAccess(a record.Access) string {
	return [...]string{record.Granted: "granted", record.GrantedFormer: "granted_former", record.NoRight: string(fsm.NoRight),
		record.BeforeUpgrade: string(fsm.BeforeUpgrade), record.NotAdmitted: "not_admitted"}[a] // record.Decode refuses other values
}

// addStayRows adds the stays that a QUERY states and the segments that a TALLY lacks, with the patients' ids.
func addStayRows(rows *cli.Rows, s *fsm.State, p record.Payload) {
	describe := func(patient record.Pseudonym, span record.Span) string {
		id, ok := s.PatientID(patient)
		if !ok {
			id = "an unknown patient"
		}
		return fmt.Sprintf("%s, %s to %s", id, formatTime(span.From), formatTime(span.To))
	}
	switch p := p.(type) {
	case *record.Query:
		for _, x := range p.Stays {
			text := describe(x.Patient, x.Span())
			if x.Gateway != "" {
				text += " at " + x.Gateway
			}
			rows.Add("stay", text+": "+strings.ReplaceAll(describeAccess(x.Access), "_", " "))
		}
	case *record.Tally:
		for _, x := range p.Body.Without {
			rows.Add("not in the sum", describe(x.Patient, x.Span()))
		}
	}
}
