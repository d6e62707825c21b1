package ledger

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"

	"statnet/chain/record"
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
	if s, ok := v.Interface().(fmt.Stringer); ok {
		return s.String()
	}
	return v.Interface()
}
