package config

import (
	"fmt"
	"reflect"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// DecodeList decodes a document that is a list, as strictly as our own files, into
// the slice of structs that into points to. check, if not nil, is called once the
// slice is filled and reports what is wrong with the values, by key: "[2].frame.len".
// Its reports are joined with those of the decoder and point at their lines.
//
// A field with the tag quoted:"true" takes only text in quotes.
func DecodeList(file string, data []byte, into any, check func(report func(key, message, example string))) error {
	d, body := newDecoder(file, data)
	if body == nil {
		return d.problems
	}
	v := reflect.ValueOf(into).Elem()
	seq, ok := body.(*ast.SequenceNode)
	if !ok {
		d.fail("", placeOf(tokenOf(body)), "- {id: my-patch}", "%s", mismatch(body, "a list"))
		return d.problems.err()
	}
	d.list(seq, placeOf(tokenOf(body)), v, "", field{})
	d.problems.sort()
	var values Problems
	for i := range v.Len() {
		checkTags(v.Index(i), fmt.Sprintf("[%d]", i), &values)
	}
	if check != nil {
		check(func(key, message, example string) { values.add(key, example, "%s", message) })
	}
	return d.doc.with(d.problems, values)
}

// inQuotes reports whether a scalar was written in quotes.
func inQuotes(n ast.Node) bool {
	s, ok := n.(*ast.StringNode)
	return ok && (s.Token.Type == token.DoubleQuoteType || s.Token.Type == token.SingleQuoteType)
}
