package names

import (
	"reflect"
	"testing"

	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{EnteredFile: reflect.TypeFor[enteredNames]()})
}
