package testkit

import (
	"bytes"
	"io"
	"testing"
)

// Written returns what a function writes, and stops the test if it fails.
func Written(t testing.TB, write func(io.Writer) error) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}
