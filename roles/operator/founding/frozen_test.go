package founding

import (
	"reflect"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{"invitation": reflect.TypeFor[invitation]()})
}

func TestMatchedTextsStay(t *testing.T) {
	must.Equal(t, waitingFor, "waiting for ")
	must.Equal(t, afterStart, ", and the cluster has started")
}
