package intake

import (
	"reflect"
	"testing"

	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{
		"analysis": reflect.TypeFor[savedAnalysis](),
		"files":    reflect.TypeFor[earlierFiles](),
		"source":   reflect.TypeFor[sourceState](),
	})
}
