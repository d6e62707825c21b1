package issuer

import (
	"fmt"
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestATokenBringsNoFormerPatient(t *testing.T) {
	w := fsmtest.NewWard(fsmtest.New(t, fsmtest.Options{}))
	w.Discharge("p-0002")
	must.OK(t, refuseFormerPatient(w.State, []string{"p-0001", "p-0010"}))
	must.Contains(t, fmt.Sprint(refuseFormerPatient(w.State, []string{"p-0010", "p-0002"})), "--patients p-0002: the pseudonym is taken")
}
