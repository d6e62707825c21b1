package config

import (
	"reflect"
	"slices"
	"strings"
)

// Key describes one YAML key.
type Key struct {
	Path     string // keys.record_key_file
	Type     string // "text", "a duration", …
	Doc      string
	Default  string
	Example  string
	Enum     []string
	Required bool
	Reload   bool // a running process applies a new value on SIGHUP
}

// Env returns the name of the environment variable that overrides the key.
func (k Key) Env() string {
	return "STATNET_" + strings.ToUpper(strings.ReplaceAll(k.Path, ".", "_"))
}

// CheckText returns [Problems] if text is not a valid value of the key. from names the origin of
// the text.
func (k Key) CheckText(from, text string) error {
	f, v, ok := nodeField(k.Path)
	if !ok {
		return Problems{{File: from, Message: "no such key: " + k.Path}}
	}
	var ps Problems
	if err := setText(v, text); err != nil {
		ps.add("", "", "%v", err)
	} else {
		checkEnum(v, "", f, &ps)
	}
	for i := range ps {
		ps[i].File, ps[i].Example = from, k.Example
	}
	return ps.err()
}

// NodeScalars lists the keys of node.yaml that a flag or an environment variable may override:
// those with a single value, outside lists. It omits version, which describes the file itself.
func NodeScalars() []Key {
	var out []Key
	for _, k := range keysOfType(reflect.TypeFor[Node](), "") {
		if k.Path != "version" && !strings.Contains(k.Path, "[]") && k.Type != "a list" && k.Type != "a mapping" {
			out = append(out, k)
		}
	}
	return out
}

// NodeKeys lists every key of node.yaml, list elements as patches[].id.
func NodeKeys() []Key { return keysOfType(reflect.TypeFor[Node](), "") }

// ClusterKeys lists every key of cluster.yaml, list elements as servers[].id.
func ClusterKeys() []Key { return keysOfType(reflect.TypeFor[Cluster](), "") }

// WardKeys lists every key of ward.yaml.
func WardKeys() []Key { return keysOfType(reflect.TypeFor[Ward](), "") }

func keysOfType(t reflect.Type, path string) []Key {
	var out []Key
	for _, f := range fileFields(t) {
		ft, at := t.Field(f.index).Type, join(path, f.key)
		out = append(out, Key{Path: at, Type: describeType(ft), Doc: f.doc, Default: f.def, Example: f.example, Enum: slices.Clone(f.enum), Required: f.required, Reload: f.reload})
		if isTextual(ft) {
			continue
		}
		if ft.Kind() == reflect.Slice && ft.Elem().Kind() == reflect.Struct {
			ft, at = ft.Elem(), at+"[]"
		}
		if ft.Kind() == reflect.Struct {
			out = append(out, keysOfType(ft, at)...)
		}
	}
	return out
}

// nodeField finds the struct field of a key outside lists, in a fresh Node.
func nodeField(path string) (field, reflect.Value, bool) {
	v := reflect.ValueOf(new(Node)).Elem()
	for {
		name, rest, more := strings.Cut(path, ".")
		fields := fieldsOf(v.Type())
		i := indexOf(fields, name)
		if i < 0 {
			return field{}, reflect.Value{}, false
		}
		v = v.Field(fields[i].index)
		if !more {
			return fields[i], v, true
		}
		if v.Kind() != reflect.Struct {
			return field{}, reflect.Value{}, false
		}
		path = rest
	}
}
