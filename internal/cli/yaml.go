package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"strconv"

	"github.com/goccy/go-yaml"
)

// encodeYAML goes through JSON, so that both formats have the same names, the
// same order and the same exact integers.
func encodeYAML(w io.Writer, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber()
	tree, err := readTree(in)
	if err != nil {
		return err
	}
	if text, err = yaml.Marshal(tree); err != nil {
		return err
	}
	_, err = w.Write(text)
	return err
}

// readTree reads the next JSON value, and keeps the order of members. The YAML parser could do that,
// but takes a hundred times the size of the text in memory.
func readTree(in *json.Decoder) (any, error) {
	token, err := in.Token()
	switch t := token.(type) {
	case json.Delim:
		return readCollection(in, t)
	case json.Number:
		return numberOf(t)
	case string:
		if controls.MatchString(t) {
			return quotedYAML(t), nil
		}
	}
	return token, err
}

// readCollection reads the rest of an object or a list.
func readCollection(in *json.Decoder, open json.Delim) (any, error) {
	object, list := yaml.MapSlice{}, []any{}
	for in.More() {
		var item yaml.MapItem
		var err error
		if open == '{' {
			item.Key, err = in.Token()
		}
		if err == nil {
			item.Value, err = readTree(in)
		}
		switch {
		case err != nil:
			return nil, err
		case open == '{':
			object = append(object, item)
		default:
			list = append(list, item.Value)
		}
	}
	_, err := in.Token()
	if open == '{' {
		return object, err
	}
	return list, err
}

// numberOf returns a number as YAML reads it.
func numberOf(n json.Number) (value any, err error) {
	if whole, err := n.Int64(); err == nil {
		return whole, nil
	}
	err = yaml.Unmarshal([]byte(n), &value)
	return value, err
}

// quotedYAML is a string that is written in double quotes, where YAML has escape sequences.
type quotedYAML string

func (q quotedYAML) MarshalYAML() ([]byte, error) { return []byte(strconv.Quote(string(q))), nil }
