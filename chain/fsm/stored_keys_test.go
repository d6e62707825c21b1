package fsm

import (
	"reflect"
	"testing"

	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "cbor", map[string]reflect.Type{
		"ledger.state": reflect.TypeFor[snapshot](),
	})
}
