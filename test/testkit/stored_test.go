package testkit

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// errorLog records the errors of a check instead of failing the test.
type errorLog struct {
	testing.TB
	text string
}

func (l *errorLog) Errorf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func TestStoredKeys(t *testing.T) {
	path := Write(t, filepath.Join(t.TempDir(), "keys.txt"), "x.Size uint\n")
	for _, tt := range []struct {
		name  string
		value any
		want  string
	}{
		{"a renamed field keeps its key", struct {
			Length uint64 `json:"Size"`
		}{}, ""},
		{"a key changes", struct {
			Size uint64 `json:"size"`
		}{}, "x.Size uint"},
		{"a type changes", struct {
			Size string `json:"Size"`
		}{}, "x.Size uint"},
		{"a new field has a key", struct {
			Size uint64 `json:"Size"`
			More bool   `json:"more"`
		}{}, ""},
		{"a nested field has none", struct {
			Size uint64                 `json:"Size"`
			More []*struct{ Deep bool } `json:"more"`
		}{}, "Deep is stored under its Go name"},
	} {
		log := &errorLog{TB: t}
		StoredKeys(log, path, "json", map[string]reflect.Type{"x": reflect.TypeOf(tt.value)})
		if !strings.Contains(log.text, tt.want) || tt.want == "" && log.text != "" {
			t.Errorf("%s: got %q, want %q", tt.name, log.text, tt.want)
		}
	}
}
