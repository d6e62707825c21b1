package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"statnet/internal/bom"
)

// ErrLayout reports a valid node.yaml that is written in a way that WithPatches cannot edit.
var ErrLayout = errors.New("its patches are written in a way that cannot be edited; write them as a list with one - for each patch")

// WithPatches returns the text of a node.yaml with other patches, which are matched by id. New
// ones come last. Only the entries that differ are
// rewritten, and only the comments inside a removed entry are lost. The result is UTF-8, is
// valid, and differs from data in nothing but its patches.
func WithPatches(file string, data []byte, patches []Patch) ([]byte, error) {
	want, err := ParseNode(file, data)
	if err != nil {
		return nil, err
	}
	old := want.Patches
	text := string(bom.Decode(data))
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

// UnusedPatchID returns patch-N. Logs and metrics show the id, so it says nothing about the patient.
func UnusedPatchID(patches []Patch) string {
	for n := len(patches) + 1; ; n++ {
		id := fmt.Sprintf("patch-%d", n)
		if !slices.ContainsFunc(patches, func(p Patch) bool { return p.ID == id }) {
			return id
		}
	}
}
