package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
)

// PrintList writes an object with a long list in format [JSON] or [YAML], and holds only one item in
// memory at a time. The object must have an empty list as its member key, and the items take its place.
// After an error, w may have received a part of the output.
func PrintList[T any](w io.Writer, f Format, object any, key string, items iter.Seq[T]) error {
	var frame bytes.Buffer
	if err := Print(&frame, f, object, Rows{}); err != nil {
		return err
	}
	style := listStyle{member: "\n  \"" + key + "\":", first: " [\n    ", next: ",\n    ", end: "\n  ]", encode: encodeJSONItem}
	if f == YAML {
		style = listStyle{member: "\n" + key + ":", first: "\n", next: "\n", encode: encodeYAMLItem}
	}
	// Only a member of the object itself begins a line with this indentation.
	before, after, found := strings.Cut("\n"+frame.String(), style.member+" []")
	if !found {
		return fmt.Errorf("print result as %s: it has no empty list %q", f, key)
	}
	out := bufio.NewWriter(w) // it keeps the first error
	_, _ = out.WriteString((before + style.member)[1:])
	separator, end := style.first, " []"
	for item := range items {
		text, err := style.encode(item)
		if err != nil {
			return fmt.Errorf("print result as %s: %w", f, err)
		}
		_, _ = out.WriteString(separator)
		if _, err := out.Write(text); err != nil {
			break
		}
		separator, end = style.next, style.end
	}
	_, _ = out.WriteString(end + after)
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write result: %w", err)
	}
	return nil
}

// listStyle is the syntax of a list that is a member of the outermost object.
type listStyle struct {
	member           string // the key, from the start of its line
	first, next, end string // before the first item, before the others, and after the last
	encode           func(item any) ([]byte, error)
}

func encodeJSONItem(item any) ([]byte, error) {
	text, err := json.MarshalIndent(item, "    ", "  ")
	return escapeJSON(text), err
}

func encodeYAMLItem(item any) ([]byte, error) {
	var b bytes.Buffer
	err := encodeYAML(&b, []any{item})
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}
