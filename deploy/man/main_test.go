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

// readPage returns the roff source of a command's page.
func readPage(t *testing.T, dir, command string) string {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(testkit.Read(t, dir, "man", "statnet-"+command+".1.gz")))
	must.OK(t, err)
	page, err := io.ReadAll(z)
	must.OK(t, err)
	return string(page)
}

func TestAPageNamesItsPageOfTheManual(t *testing.T) {
	dir := t.TempDir()
	must.OK(t, write(dir, commands.Root()))
	must.Contains(t, readPage(t, dir, "up"), "Manual: docs/operating.md#start-a-ward")
}

func TestATableUnderASentenceKeepsItsLayout(t *testing.T) {
	dir := t.TempDir()
	must.OK(t, write(dir, commands.Root()))
	for command, start := range map[string]string{"config": "version ", "demo": "gw-1, "} {
		t.Run(command, func(t *testing.T) {
			must.Contains(t, readPage(t, dir, command), ".EX\n"+start)
		})
	}
}
