package config

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"statnet/internal/bom"
)

// maxNesting bounds the nesting of brackets and list dashes. Valid files need five levels. The
// parser recurses, and a stack overflow cannot be recovered from.
const maxNesting = 32

// load decodes a file, fills in its defaults and validates it with check. Errors are [Problems].
func load[T interface{ WithDefaults() T }](file string, data []byte, check func(*T) Problems) (*T, *document, error) {
	var v T
	doc, problems := decode(file, data, &v)
	if doc == nil || problems.full() {
		return nil, nil, problems
	}
	v = v.WithDefaults()
	if err := doc.joinProblems(problems, check(&v)); err != nil {
		return nil, nil, err
	}
	return &v, doc, nil
}

// decode decodes one YAML document into the struct that into points to. It reports every unknown,
// duplicate or missing key, wrong type, anchor, alias and tag, and a second document. A key is
// known if a struct tag names it; see the package comment. The document is nil if data is not YAML.
//
// It neither fills in defaults nor checks values against each other.
func decode(file string, data []byte, into any) (*document, Problems) {
	d, body := newDecoder(file, data)
	if body == nil {
		return nil, d.problems
	}
	v := reflect.ValueOf(into).Elem()
	if mapping, ok := d.mapping(body); ok {
		d.decodeStruct(mapping, placeOf(tokenOf(body)), v, "")
	} else {
		d.fail("", placeOf(tokenOf(body)), "version: 1", "%s", mismatch(body, "a mapping of keys"))
	}
	d.problems.sort()
	return d.doc, d.problems
}

// parse returns the syntax tree of data. It converts a panic of the library into a problem, so that
// reloading a file can never crash a running node.
func parse(data []byte) (body ast.Node, problem *Problem) {
	defer func() {
		if r := recover(); r != nil {
			body, problem = nil, &Problem{Line: 1, Col: 1, Message: fmt.Sprintf("the YAML parser gave up: %v", r)}
		}
	}()
	if problem := checkBytes(data); problem != nil {
		return nil, problem
	}
	tokens := lexer.Tokenize(string(data))
	if problem := checkNesting(tokens); problem != nil {
		return nil, problem
	}
	if problem := checkBounds(tokens); problem != nil {
		return nil, problem
	}
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		problem = syntaxProblem(err)
		if lines := bytes.Split(data, []byte("\n")); 0 < problem.Line && problem.Line <= len(lines) {
			switch line := lines[problem.Line-1]; {
			case bytes.Contains(line, []byte("\u00a0")):
				problem.Message = "contains a no-break space, as text copied from a web page often does; replace it with a space"
			case bytes.ContainsRune(line[:len(line)-len(bytes.TrimLeft(line, " \t"))], '\t'):
				problem.Message = "a tab indents this line; use spaces"
			}
		}
		return nil, problem
	}
	var docs []ast.Node
	for _, doc := range file.Docs {
		if doc.Body != nil && doc.Body.Type() != ast.CommentType {
			docs = append(docs, doc.Body)
		}
	}
	switch len(docs) {
	case 0:
		return nil, &Problem{Line: 1, Col: 1, Message: "the file is empty", Example: "version: 1"}
	case 1:
		return docs[0], nil
	}
	at := placeOf(tokenOf(docs[1]))
	return nil, &Problem{Line: at.line, Col: at.col, Message: "a second document begins here; one file holds one document"}
}

func checkBytes(data []byte) *Problem {
	switch {
	case len(data) > MaxClusterBytes:
		return &Problem{Message: fmt.Sprintf("the file has %d bytes, more than %d", len(data), MaxClusterBytes)}
	case byteOrderMark(data) != "":
		return &Problem{Message: "the file is " + byteOrderMark(data) + ": save it as UTF-8 without a mark; its bytes are signed"}
	case !utf8.Valid(data):
		return &Problem{Message: "the file is not UTF-8 text"}
	case strings.ContainsRune(string(data), 0):
		return &Problem{Message: "the file contains a NUL byte, as UTF-16 without a byte order mark does: save it as UTF-8"}
	case strings.Count(string(data), "\r") != strings.Count(string(data), "\r\n"):
		// The parser would count it as the end of a line, an editor would not.
		return &Problem{Message: "the file contains a carriage return without a line feed"}
	}
	return nil
}

func checkNesting(tokens token.Tokens) *Problem {
	brackets, dashes, line := 0, 0, 0
	for _, t := range tokens {
		if t.Position != nil && t.Position.Line != line {
			line, dashes = t.Position.Line, 0
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets--
		case token.SequenceEntryType, token.MappingKeyType:
			dashes++
		}
		if brackets > maxNesting || dashes > maxNesting {
			at := placeOf(t)
			return &Problem{Line: at.line, Col: at.col, Message: fmt.Sprintf("nested more than %d deep", maxNesting)}
		}
	}
	return nil
}

func syntaxProblem(err error) *Problem {
	if syntax, ok := errors.AsType[yaml.Error](err); ok {
		at := placeOf(syntax.GetToken())
		return &Problem{Line: at.line, Col: at.col, Message: "not YAML: " + syntax.GetMessage()}
	}
	return &Problem{Line: 1, Col: 1, Message: "not YAML: " + err.Error()}
}

// decoder walks a syntax tree and a struct side by side.
type decoder struct {
	doc      *document
	problems Problems
}

// newDecoder parses a file. If it is not YAML, the tree is nil and the decoder holds the problem.
func newDecoder(file string, data []byte) (*decoder, ast.Node) {
	d := &decoder{doc: newDocument(file, data)}
	body, problem := parse(data)
	if problem != nil {
		d.problems = Problems{d.doc.attachPosition(*problem, place{problem.Line, problem.Col})}
	}
	return d, body
}

func (d *decoder) fail(key string, at place, example, format string, args ...any) {
	if d.problems.full() {
		return
	}
	p := Problem{Key: key, Message: fmt.Sprintf(format, args...), Example: example}
	d.problems = append(d.problems, d.doc.attachPosition(p, at))
}

// mapping returns the entries of a mapping, however the parser wrapped it.
func (d *decoder) mapping(n ast.Node) ([]*ast.MappingValueNode, bool) {
	switch n := n.(type) {
	case *ast.MappingNode:
		return n.Values, true
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{n}, true
	}
	return nil, false
}

func (d *decoder) decodeStruct(entries []*ast.MappingValueNode, at place, v reflect.Value, path string) {
	fields := fieldsOf(v.Type())
	first := map[string]place{}
	for _, e := range entries {
		if d.problems.full() {
			return
		}
		name, keyAt := keyText(e.Key), placeOf(tokenOf(e.Key))
		i := indexOf(fields, name)
		earlier, again := first[name]
		switch {
		case again:
			d.fail(join(path, name), keyAt, "", "duplicate key; line %d has it already", earlier.line)
			continue
		case v.Type() == reflect.TypeFor[Node]() && name == "complete_answers": // 0.11 wrote it, and every gateway now behaves so
			continue
		case i < 0:
			hint, example := didYouMean(fields, name)
			d.fail(join(path, name), keyAt, example, "unknown key; %s", hint)
			continue
		}
		first[name] = keyAt
		if len(first) == 1 && path == "" {
			d.doc.at[""] = keyAt
		}
		d.decodeValue(e.Value, keyAt, v.Field(fields[i].index), join(path, name), fields[i])
	}
	for _, f := range fields {
		if _, ok := first[f.key]; !ok && f.required {
			d.fail(join(path, f.key), at, f.sample(), "required, but missing")
		}
	}
}

// decodeValue decodes one node. keyAt is where to point if the node has no text.
func (d *decoder) decodeValue(n ast.Node, keyAt place, v reflect.Value, path string, f field) {
	at := placeOf(tokenOf(n))
	if at.line == 0 || n.Type() == ast.NullType {
		at = keyAt
	}
	d.doc.at[path] = at
	switch {
	case isMapping(v):
		if entries, ok := d.mapping(n); ok {
			d.decodeStruct(entries, at, v, path)
			return
		}
	case isList(v):
		if seq, ok := n.(*ast.SequenceNode); ok {
			d.decodeSequence(seq, at, v, path, f)
			return
		}
	default:
		if f.quoted && !inQuotes(n) {
			d.fail(path, at, f.sample(), "not in quotes; without them YAML may read a number")
			return
		}
		if text, ok := scalarText(n, v); ok {
			if err := setText(v, text); err != nil {
				d.fail(path, at, f.sample(), "%v", err)
			}
			return
		}
	}
	example := f.sample()
	if v.Kind() == reflect.String && f.enum == nil && needsQuotes(n) {
		example = fmt.Sprintf("%s: %q", f.key, n.GetToken().Value)
		if strings.HasSuffix(path, "]") {
			example = fmt.Sprintf("%s: [%q]", f.key, n.GetToken().Value)
		}
	}
	d.fail(path, at, example, "%s", mismatch(n, describeType(v.Type())))
}

// needsQuotes reports whether YAML has read a word of the form of an id as a number.
func needsQuotes(n ast.Node) bool {
	isNumber := n.Type() == ast.IntegerType || n.Type() == ast.FloatType
	return isNumber && ValidID(n.GetToken().Value)
}

func (d *decoder) decodeSequence(seq *ast.SequenceNode, at place, v reflect.Value, path string, f field) {
	v.Set(reflect.MakeSlice(v.Type(), len(seq.Values), len(seq.Values)))
	for i, item := range seq.Values {
		if d.problems.full() {
			v.SetLen(i)
			return
		}
		d.decodeValue(item, at, v.Index(i), fmt.Sprintf("%s[%d]", path, i), f)
	}
}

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

// byteOrderMark names the byte order mark at the start of data, or returns "". The bytes of
// cluster.yaml and of a policy document are signed, so they are refused with one rather than decoded.
func byteOrderMark(data []byte) string {
	for mark, name := range map[string]string{"\xef\xbb\xbf": "UTF-8 with a byte order mark", "\xff\xfe": "UTF-16", "\xfe\xff": "UTF-16"} {
		if bytes.HasPrefix(data, []byte(mark)) {
			return name
		}
	}
	return ""
}
