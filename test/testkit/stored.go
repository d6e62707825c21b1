package testkit

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// StoredKeys checks types that are stored, or sent to other builds, in the given codec, "json" or
// "cbor". Every field must have its key in a tag, so that renaming the field changes no byte, and
// every key that the file at path lists must still exist. New keys are allowed; -update adds them
// to the file and never removes one.
func StoredKeys(t testing.TB, path, codec string, types map[string]reflect.Type) {
	t.Helper()
	w := keyWalker{codec: codec}
	for name, typ := range types {
		w.walk(name, typ)
	}
	for _, field := range w.untagged {
		t.Errorf("%s is stored under its Go name: give it a %s tag that names the key", field, codec)
	}
	if *update {
		old, _ := os.ReadFile(path) // the file is absent the first time
		all := slices.AppendSeq(slices.Clone(w.keys), strings.Lines(string(old)))
		slices.Sort(all)
		Write(t, path, strings.Join(slices.Compact(all), ""))
	}
	for line := range strings.Lines(string(Read(t, path))) {
		if !slices.Contains(w.keys, line) {
			t.Errorf("%s lists a stored key that is gone or has another type: %s", path, strings.TrimSpace(line))
		}
	}
}

// keyWalker collects the keys under which a codec encodes a type.
type keyWalker struct {
	codec    string
	keys     []string // lines such as "state.Queries[].Leaf uint\n"
	untagged []string // Go fields
}

func (w *keyWalker) walk(path string, typ reflect.Type) {
	switch kind := typ.Kind(); {
	case kind == reflect.Pointer:
		w.walk(path, typ.Elem())
	case w.encodesItself(typ):
		w.keys = append(w.keys, path+" custom\n")
	case kind == reflect.Struct:
		w.walkFields(path, typ)
	case (kind == reflect.Slice || kind == reflect.Array) && typ.Elem().Kind() == reflect.Uint8:
		w.keys = append(w.keys, path+" bytes\n")
	case kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map:
		w.walk(path+"[]", typ.Elem())
	default: // the width of a number is not encoded
		w.keys = append(w.keys, fmt.Sprintf("%s %s\n", path, strings.TrimRight(kind.String(), "0123456789")))
	}
}

func (w *keyWalker) walkFields(path string, typ reflect.Type) {
	marker, _ := typ.FieldByName("_")
	positional, position := strings.Contains(marker.Tag.Get(w.codec), "toarray"), 0
	for f := range typ.Fields() {
		key, _, _ := strings.Cut(f.Tag.Get(w.codec), ",")
		switch {
		case key == "-", !f.IsExported() && !f.Anonymous:
		case positional:
			w.walk(path+"."+strconv.Itoa(position), f.Type)
			position++
		case f.Anonymous && key == "":
			w.walk(path, f.Type)
		default:
			if key == "" {
				w.untagged = append(w.untagged, typ.String()+"."+f.Name)
			}
			w.walk(path+"."+cmp.Or(key, f.Name), f.Type)
		}
	}
}

func (w *keyWalker) encodesItself(typ reflect.Type) bool {
	has := reflect.PointerTo(typ).Implements
	if w.codec == "json" {
		return has(reflect.TypeFor[json.Marshaler]()) || has(reflect.TypeFor[encoding.TextMarshaler]())
	}
	return has(reflect.TypeFor[interface{ MarshalCBOR() ([]byte, error) }]()) || has(reflect.TypeFor[encoding.BinaryMarshaler]())
}
