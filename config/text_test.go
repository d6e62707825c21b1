package config

import (
	"strings"
	"testing"

	"statnet/test/must"
)

func TestAListInUTF16NeedsItsMark(t *testing.T) {
	var list []struct {
		ID string `yaml:"id"`
	}
	wide := strings.ReplaceAll("- id: a\n", "", "\x00")[1:]
	must.OK(t, DecodeList("list.yaml", []byte("\xff\xfe"+wide), &list, nil))
	must.Equal(t, list[0].ID, "a")
	must.Contains(t, DecodeList("list.yaml", []byte(wide), &list, nil).Error(), "UTF-16 without a byte order mark")
}
