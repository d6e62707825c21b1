package querier

import (
	"bytes"
	"regexp"
	"testing"

	"statnet/test/must"
)

func TestATrendCannotDropAPatient(t *testing.T) {
	r := thaw(t, readFrozen(t), "course")
	variance := regexp.MustCompile(`,\s*"rr_variance": ?[0-9.]+`).Find(r.Result)
	for _, forged := range [][]byte{
		bytes.Replace(r.Result, variance, nil, 1),
		bytes.Replace(r.Result, []byte(`"heart_rate":`), []byte(`"missing": "no_data", "heart_rate":`), 1),
	} {
		verdict, _ := r.auditWith(forged)
		must.Lacks(t, verdict, "ok  result")
	}
}
