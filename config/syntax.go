package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// tokenOf finds the token where a node begins. A mapping's own token is its
// first colon, which is not where a reader looks.
func tokenOf(n ast.Node) *token.Token {
	switch n := n.(type) {
	case nil:
		return nil
	case *ast.MappingNode:
		if !n.IsFlowStyle && len(n.Values) > 0 {
			return tokenOf(n.Values[0].Key)
		}
	case *ast.MappingValueNode:
		return tokenOf(n.Key)
	}
	return n.GetToken()
}

// keyText is the text of a mapping's key.
func keyText(key ast.MapKeyNode) string {
	if t := key.GetToken(); t != nil {
		return t.Value
	}
	return key.String()
}

// scalarText returns the text of a scalar that may go into v. Text of a type
// with its own syntax is taken as written, so that the digits of a key are
// never read as a number; plain text must not look like anything else.
func scalarText(n ast.Node, v reflect.Value) (string, bool) {
	if s, ok := n.(*ast.StringNode); ok {
		number := v.Kind() != reflect.String && !isTextual(v.Type())
		return s.Value, !number
	}
	switch n := n.(type) {
	case *ast.IntegerNode:
		return n.Token.Value, isTextual(v.Type()) || v.CanInt() || v.CanUint() || v.Type() == reflect.TypeFor[Column]()
	case *ast.FloatNode:
		return n.Token.Value, isTextual(v.Type())
	case *ast.BoolNode:
		return fmt.Sprint(n.Value), v.Kind() == reflect.Bool || v.Type() == reflect.TypeFor[Switch]()
	}
	return "", false
}

// mismatch describes a node of the wrong type, and the type that is wanted.
func mismatch(n ast.Node, want string) string {
	is := ""
	switch n := n.(type) {
	case *ast.NullNode:
		return "has no value; want " + want
	case *ast.AnchorNode, *ast.AliasNode, *ast.MergeKeyNode:
		return "anchors and aliases are not allowed; write the value out"
	case *ast.TagNode:
		return "YAML tags are not allowed; write the value alone"
	case *ast.MappingNode, *ast.MappingValueNode:
		is = "is a mapping"
	case *ast.SequenceNode:
		is = "is a list"
	case *ast.StringNode:
		is = fmt.Sprintf("%q is text", n.Value)
	case *ast.LiteralNode:
		is = "is a block of text"
	case *ast.IntegerNode:
		is = n.Token.Value + " is a number"
	case *ast.FloatNode:
		is = n.Token.Value + " is a number with a fraction"
	case *ast.BoolNode:
		is = n.Token.Value + " is a boolean"
	default:
		is = fmt.Sprintf("is a YAML %s", strings.ToLower(n.Type().String()))
	}
	return is + ", not " + want
}

func indexOf(fields []field, key string) int {
	return slices.IndexFunc(fields, func(f field) bool { return f.key == key })
}

// didYouMean suggests the closest key for an unknown one, or lists all keys.
func didYouMean(fields []field, key string) (hint, example string) {
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.key)
	}
	if near := nearest(strings.ToLower(key), keys); near != "" {
		return "did you mean " + near + "?", fields[indexOf(fields, near)].sample()
	}
	return "valid keys: " + strings.Join(keys, ", "), ""
}
