package querier

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// figures holds the members of result.json as compact JSON, by paths such as "sums", "window/from" or
// "value/p-0001/beats".
type figures map[string]string

const (
	maxMembers = 256 // of one object
	maxFigure  = 128 // bytes; a longer member of a patient's trend is kept as its digest
)

// memberName matches the names that no reader of JSON takes for another. Go's ignores their case.
var memberName = regexp.MustCompile(`^[a-z0-9_]{1,64}$`)

// readFigures reads result.json, with one patient's trend in memory at a time.
func readFigures(r io.Reader, isTrend bool) (figures, error) {
	f, d := figures{}, json.NewDecoder(r)
	err := eachMember(d, func(name string) error {
		switch {
		case name == "window", name == "providers", name == "verification":
			return eachMember(d, func(inner string) error { return f.addValue(d, name+"/"+inner) })
		case name == "value" && isTrend:
			return eachElement(d, '[', func() error { return f.addPatient(d) })
		}
		return f.addValue(d, name)
	})
	if err != nil {
		return nil, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.Join(errors.New("more follows the result"), err)
	}
	return f, nil
}

func (f figures) addValue(d *json.Decoder, name string) error {
	var raw json.RawMessage
	if err := d.Decode(&raw); err != nil {
		return err
	}
	compact, err := json.Marshal(raw)
	f[name] = string(compact)
	return err
}

func (f figures) addPatient(d *json.Decoder) error {
	own := figures{}
	if err := eachMember(d, func(name string) error { return own.addValue(d, name) }); err != nil {
		return err
	}
	id := strings.Trim(own["patient"], `"`)
	prefix := "value/" + id + "/"
	switch {
	case id == "", len(id) > maxFigure:
		return errors.New("a trend names no patient")
	case f[prefix+"patient"] != "":
		return fmt.Errorf("patient %q occurs twice", id)
	}
	for name, value := range own {
		if len(value) > maxFigure {
			value = fmt.Sprintf("a value with the SHA-256 %x", sha256.Sum256([]byte(value)))
		}
		f[prefix+name] = value
	}
	return nil
}

// eachMember calls read for each member of the next object. It refuses names that a reader could confuse.
func eachMember(d *json.Decoder, read func(name string) error) error {
	seen := map[string]bool{}
	return eachElement(d, '{', func() error {
		token, err := d.Token()
		name, _ := token.(string)
		switch {
		case err != nil:
			return err
		case seen[name]:
			return fmt.Errorf("member %q occurs twice", name)
		case !memberName.MatchString(name):
			return fmt.Errorf("member %.64q is misspelt", name)
		case len(seen) == maxMembers:
			return fmt.Errorf("an object has more than %d members", maxMembers)
		}
		seen[name] = true
		return read(name)
	})
}

// eachElement calls read until the next object or array, which must begin with open, has ended.
func eachElement(d *json.Decoder, open json.Delim, read func() error) error {
	token, err := d.Token()
	if err != nil {
		return err
	}
	if token != open {
		return fmt.Errorf("want %s before byte %d", open, d.InputOffset())
	}
	for d.More() {
		if err := read(); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}
