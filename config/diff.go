package config

import (
	"maps"
	"slices"
	"strings"
)

// Change is a key whose value differs between two versions of a node.yaml.
type Change struct {
	Key      string
	Old, New string // "" if absent
	Live     bool   // a running process applies it on SIGHUP
}

// Diff lists what changed from one version of a node's configuration to the
// next, in the order of the documentation.
func Diff(was, is *Node) []Change {
	live := map[string]bool{}
	for _, k := range NodeKeys() {
		live[k.Path] = k.Reload
	}
	live["radio.adapter"] = !slices.ContainsFunc(was.Patches, Patch.Radio) // no patch uses the old adapter
	before := map[string]string{}
	for _, v := range was.Values() {
		before[v.Key] = v.Text
	}
	var out []Change
	for _, v := range is.Values() {
		old, had := before[v.Key]
		delete(before, v.Key)
		if !had || old != v.Text {
			out = append(out, Change{v.Key, old, v.Text, live[listOf(v.Key)]})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(before)) { // removed keys
		out = append(out, Change{key, before[key], "", live[listOf(key)]})
	}
	return out
}

// listOf returns the key of the list that a key is in, or the key itself.
func listOf(key string) string {
	list, _, _ := strings.Cut(key, "[")
	return list
}
