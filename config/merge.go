package config

import (
	"maps"
	"reflect"
)

// NodeFile is a node.yaml that has been decoded but not yet merged with flags
// and environment. Its problems wait for Finish, so that they are reported
// together with those of the merged values.
//
//	bytes ──NodeCodec──▶ NodeFile ──Map──▶ viper (flag > env > file > default) ──▶ Node ──Finish──▶ Node or Problems
//
// This package does not import viper: roles/node/nodeconfig does.
type NodeFile struct {
	path     string
	doc      *document
	node     Node
	problems Problems
}

// NodeCodec decodes node.yaml for viper.WithDecoderRegistry. It replaces viper's own YAML decoder,
// which reads 30 as 30 ns, ignores misspelt keys and merges Name with name.
type NodeCodec struct {
	Path string    // for messages
	File *NodeFile // set by Decode
}

// Decode fills viper's map with copies of the file's values. Decoding a struct directly into the
// map would leave it empty.
//
// It fails only if the file is not YAML. [NodeFile.Finish] reports all other problems.
func (c *NodeCodec) Decode(data []byte, into map[string]any) error {
	f := &NodeFile{path: c.Path}
	f.doc, f.problems = decode(c.Path, nodeText(data), &f.node)
	if f.doc == nil {
		return f.problems
	}
	c.File = f
	maps.Copy(into, f.values(reflect.ValueOf(f.node), ""))
	return nil
}

// values returns the file's content as nested maps, with scalars as text and lists unchanged. It
// omits keys with problems, which are reported anyway.
func (f *NodeFile) values(v reflect.Value, path string) map[string]any {
	out := map[string]any{}
	for _, fd := range fieldsOf(v.Type()) {
		key, fv := join(path, fd.key), v.Field(fd.index)
		if _, written := f.doc.at[key]; !written {
			continue
		}
		switch {
		case isMapping(fv):
			out[fd.key] = f.values(fv, key)
		case isList(fv):
			out[fd.key] = fv.Interface()
		case !f.problems.touches(key):
			out[fd.key] = textOf(fv)
		}
	}
	return out
}

// FromText turns the texts of file, environment and flags into typed values. It
// has the form of a mapstructure decode hook.
func FromText(from, to reflect.Type, data any) (any, error) {
	text, ok := data.(string)
	if !ok || from.Kind() != reflect.String || from == to {
		return data, nil
	}
	v := reflect.New(to).Elem()
	if err := setText(v, text); err != nil {
		return nil, err
	}
	return v.Interface(), nil
}

// Finish fills defaults into the merged values, validates them and returns the
// node, or every problem of file and values. elsewhere names where a key's
// value came from if not from the file, e.g. "environment STATNET_LISTEN", and
// is "" otherwise. Paths stay relative.
func (f *NodeFile) Finish(merged Node, elsewhere func(key string) string) (*Node, error) {
	n := merged.WithDefaults()
	var inFile, outside Problems
	for _, p := range n.problems() {
		if p.File = elsewhere(p.Key); p.File != "" {
			outside = append(outside, p)
			continue
		}
		inFile = append(inFile, p)
	}
	err := f.doc.joinProblems(f.problems, inFile)
	if len(outside) > 0 {
		return nil, append(outside, AsProblems(err)...)
	}
	if err != nil {
		return nil, err
	}
	n.File = f.path
	return &n, nil
}

// Where returns the position of a key, such as "node.yaml:7:11", or "" if the file lacks it.
func (f *NodeFile) Where(key string) string { return f.doc.where(key) }
