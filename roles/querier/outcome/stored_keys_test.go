package outcome

import (
	"reflect"
	"testing"

	"statnet/stat"
	"statnet/test/testkit"
)

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{
		"answer.json":           reflect.TypeFor[Stored](),
		"answer.json.courses[]": reflect.TypeFor[stat.PatientTrend](), // also the keys of a packed trend
	})
}
