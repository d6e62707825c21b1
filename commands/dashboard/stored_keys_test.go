package dashboard

import (
	"reflect"
	"testing"

	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{"read.json": reflect.TypeFor[[]reading]()})
}
