package store

import (
	"reflect"
	"testing"

	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "cbor", map[string]reflect.Type{
		"answer":     reflect.TypeFor[Answer](),
		"commitment": reflect.TypeFor[Commitment](),
		"dump":       reflect.TypeFor[part](),
		"found":      reflect.TypeFor[found](),
		"sample":     reflect.TypeFor[Sample](),
	})
}
