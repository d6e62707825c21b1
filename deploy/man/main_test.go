package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"

	"statnet/commands"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAnExampleKeepsItsLayout(t *testing.T) {
	dir := t.TempDir()
	must.OK(t, write(dir, commands.Root()))
	z, err := gzip.NewReader(bytes.NewReader(testkit.Read(t, dir, "man", "statnet-up.1.gz")))
	must.OK(t, err)
	page, err := io.ReadAll(z)
	must.OK(t, err)
	must.Contains(t, string(page), ".EX\nversion: 1\nname: home.example\n")
}
