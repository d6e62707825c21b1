package config

import (
	"fmt"
	"reflect"
	"time"
)

// Value is one key of a configuration with its value as text.
type Value struct {
	Key  string // patches[0].source.kind
	Text string
}

// Values lists every value of the node, in the order of the documentation, for
// `config show`. No secret is among them: secrets are files.
func (n *Node) Values() []Value { return flatten(nil, reflect.ValueOf(*n), "", false) }

// Values lists every value of the cluster file.
func (c *Cluster) Values() []Value { return flatten(nil, reflect.ValueOf(*c), "", false) }

// Values lists every value of the ward.
func (w *Ward) Values() []Value { return flatten(nil, reflect.ValueOf(*w), "", false) }

// flatten appends the values below v to out. It omits zero values unless the key is required:
// faulty: 0 is meaningful, whereas an absent list is not.
func flatten(out []Value, v reflect.Value, path string, required bool) []Value {
	switch {
	case isMapping(v):
		for _, f := range fieldsOf(v.Type()) {
			if fv := v.Field(f.index); !isAbsent(f, fv) {
				out = flatten(out, fv, join(path, f.key), f.required)
			}
		}
	case isList(v):
		for i := range v.Len() {
			out = flatten(out, v.Index(i), fmt.Sprintf("%s[%d]", path, i), true)
		}
	case required || !v.IsZero():
		out = append(out, Value{path, textOf(v)})
	}
	return out
}

// textOf is the inverse of setText.
func textOf(v reflect.Value) string {
	if at, ok := v.Interface().(time.Time); ok {
		return at.Format(time.RFC3339Nano)
	}
	return fmt.Sprint(v.Interface()) // the String of Duration, Size and Hex is their text
}
