package config

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ErrLayout reports a valid node.yaml that is written in a way that WithPatches cannot edit.
var ErrLayout = errors.New("its patches are written in a way that cannot be edited; write them as a list with one - for each patch")

// WithPatches returns the text of a node.yaml with other patches, which are matched by id. New
// ones come last, and must be Bluetooth patches or synthetic. Only the entries that differ are
// rewritten, and only the comments inside a removed entry are lost. The result is UTF-8, is
// valid, and differs from data in nothing but its patches.
func WithPatches(file string, data []byte, patches []Patch) ([]byte, error) {
	want, err := ParseNode(file, data)
	if err != nil {
		return nil, err
	}
	old := want.Patches
	text := string(Text(data))
	crlf := strings.Contains(text, "\r\n")
	text, want.Patches, err = editPatches(strings.ReplaceAll(text, "\r\n", "\n"), old, withSources(patches))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if reflect.DeepEqual(old, want.Patches) {
		return data, nil
	}
	if problems := want.problems(); len(problems) > 0 {
		return nil, problems
	}
	if crlf {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	got, err := ParseNode(file, []byte(text))
	if err != nil || !reflect.DeepEqual(got.Values(), want.Values()) {
		return nil, fmt.Errorf("%s: %w", file, ErrLayout)
	}
	return []byte(text), nil
}

// editPatches changes one entry at a time, and returns the patches in their order in the text.
func editPatches(text string, old, patches []Patch) (_ string, result []Patch, err error) {
	result = slices.Clone(old)
	edit := func(change func(patchList) string) {
		list, ok := findPatchList(text)
		if ok && len(list.entries) == len(result) && err == nil {
			text = change(list)
		} else {
			err = ErrLayout
		}
	}
	for i, was := range slices.Backward(old) {
		switch j := slices.IndexFunc(patches, func(p Patch) bool { return p.ID == was.ID }); {
		case j < 0:
			edit(func(l patchList) string { return l.remove(i) })
			result = slices.Delete(result, i, i+1)
		case !reflect.DeepEqual(was, patches[j]):
			edit(func(l patchList) string { return l.replace(i, patches[j].entry()) })
			result[i] = patches[j]
		}
	}
	for _, p := range patches {
		if !slices.ContainsFunc(old, func(was Patch) bool { return was.ID == p.ID }) {
			edit(func(l patchList) string { return l.add(p.entry()) })
			result = append(result, p)
		}
	}
	return text, result, err
}

// plainWord matches what YAML reads as a string without quotes.
var plainWord = regexp.MustCompile(`^[a-z]+(-[a-z0-9]+)+$|^(public|random|sinus)$`)

func quote(s string) string {
	if plainWord.MatchString(s) {
		return s
	}
	return strconv.Quote(s)
}

// entry returns the patch as a YAML flow mapping.
func (p Patch) entry() string {
	var b bytes.Buffer
	fmt.Fprintf(&b, "{id: %s, patient: %s", quote(p.ID), quote(p.Patient))
	if s := p.Source; p.Radio() {
		fmt.Fprintf(&b, ", address: %q, address_type: %s, profile: %s", p.Address, quote(p.AddressType), quote(p.Profile))
	} else {
		fmt.Fprintf(&b, ", source: {kind: synth, rate_hz: %d, rhythm: %s, seed: %d, live: %t}", s.RateHz, quote(s.Rhythm), s.Seed, s.Live)
	}
	if p.Paired {
		b.WriteString(", paired: true")
	}
	if p.LegacyPairing {
		b.WriteString(", legacy_pairing: true")
	}
	return b.String() + "}"
}
