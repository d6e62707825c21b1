package config

import (
	"fmt"
	"reflect"

	"statnet/internal/bom"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// DecodeList strictly decodes a document that is a list into the slice of structs that into points
// to. If check is not nil, it is called with the slice filled, and reports invalid values by key,
// such as "[2].frame.len". Its reports get their line numbers and are joined with those of the
// decoder.
//
// A field with the tag quoted:"true" takes only text in quotes.
func DecodeList(file string, data []byte, into any, check func(report func(key, message, example string))) error {
	d, body := newDecoder(file, bom.Decode(data))
	if body == nil {
		return d.problems
	}
	v := reflect.ValueOf(into).Elem()
	seq, ok := body.(*ast.SequenceNode)
	if !ok {
		d.fail("", placeOf(tokenOf(body)), "- {id: my-patch}", "%s", mismatch(body, "a list"))
		return d.problems.err()
	}
	d.decodeSequence(seq, placeOf(tokenOf(body)), v, "", field{})
	d.problems.sort()
	var values Problems
	for i := range v.Len() {
		checkTags(v.Index(i), fmt.Sprintf("[%d]", i), &values)
	}
	if check != nil {
		check(func(key, message, example string) { values.add(key, example, "%s", message) })
	}
	return d.doc.joinProblems(d.problems, values)
}

// inQuotes reports whether a scalar was written in quotes.
func inQuotes(n ast.Node) bool {
	s, ok := n.(*ast.StringNode)
	return ok && (s.Token.Type == token.DoubleQuoteType || s.Token.Type == token.SingleQuoteType)
}
