package config

import (
	"fmt"
	"testing"
	"time"

	"statnet/test/must"
)

func TestTheKeysOfAStream(t *testing.T) {
	stream := func(n int, keys string) string {
		return fmt.Sprintf("{id: k%d, patient: p%[1]d, source: {kind: stream, %s}}", n, keys)
	}
	const (
		radio = `, {id: k9, patient: p9, address: "c0:11:22:33:44:51", address_type: random, profile: polar-pmd}`
		synth = ", {id: k9, patient: p9, source: {kind: synth, live: true}}"
	)
	slow := stream(1, "content: rr, file: a, delay: 4m")
	for text, want := range map[string]string{
		stream(1, "content: ecg, rate_hz: 250, file: a"):      "",
		stream(1, "content: rr, file: a, delay: 30s") + radio: "",
		slow + synth: "",
		slow + ", " + stream(2, "content: rr, file: b, delay: 4m"):   "",
		slow + ", " + stream(2, "content: rr, file: b, delay: 3m"):   "would also delay the results and notices of k2",
		slow + ", " + stream(2, "content: rr, file: ./a, delay: 4m"): "file a is already used by patches[0]",
		stream(1, "content: rr, file: a, delay: 31s") + radio:        "would also delay the results and notices of k9",
		stream(1, "content: rr, file: a, delay: 6m"):                 "is not between 1s and 5m",
		stream(1, "file: a"):                                            "must be ecg or rr",
		stream(1, "content: rr"):                                        "required for kind stream",
		stream(1, "content: ecg, file: a"):                              "required for a stream of ECG",
		stream(1, "content: ecg, rate_hz: 50, file: a"):                 "is not between 100 and 1000",
		stream(1, "content: rr, rate_hz: 250, file: a"):                 "no meaning for a stream of intervals",
		stream(1, "content: rr, unit: s, file: a"):                      "no meaning for kind stream",
		stream(1, "content: rr, start: 2026-11-20T00:00:00Z, file: a"):  "no meaning for kind stream",
		"{id: k1, patient: p1, source: {kind: rr, file: a, delay: 4m}}": "no meaning for kind rr",
	} {
		_, err := ParsePatches("[" + text + "]")
		if want == "" {
			must.OK(t, err)
			continue
		}
		must.Equal(t, len(AsProblems(err)), 1)
		must.Contains(t, err.Error(), want)
	}
	patches, err := ParsePatches("[" + stream(1, "content: rr, file: a") + "]")
	must.OK(t, err)
	must.Equal(t, patches[0].Source.Delay.Std(), 2*time.Second)
}
