package table

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// jsonItems joins n items with commas.
func jsonItems(n int, item func(i int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, ",")
}

func jsonInterval(i int) string { return fmt.Sprint(800 + i*7%60) }

// TestJSONKeepsEveryValueInOrder: however a series is wrapped, it becomes one unbroken column.
func TestJSONKeepsEveryValueInOrder(t *testing.T) {
	const n = 2 * maxMembers
	list := jsonItems(n, jsonInterval)
	keyed := func(key func(i int) string, value string) string {
		return "{" + jsonItems(n, func(i int) string { return fmt.Sprintf(`"%s": `+value, key(i), jsonInterval(i)) }) + "}"
	}
	row := func(i int) string { return fmt.Sprint(i) }
	packets := func(format string) string {
		return jsonItems(n/32, func(p int) string {
			return fmt.Sprintf(format, jsonItems(32, func(i int) string { return jsonInterval(32*p + i) }))
		})
	}
	for name, text := range map[string]string{
		"a bare array":             "[" + list + "]",
		"after a byte order mark":  "\ufeff[" + list + "]",
		"strings":                  `{"rr": ["` + strings.ReplaceAll(list, ",", `","`) + `"]}`,
		"behind a long array":      `{"altitude": [` + jsonItems(maxLine/2, row) + `], "R-R": {"Data": [` + list + `]}}`,
		"behind many arrays":       "{" + jsonItems(2*maxSections, func(i int) string { return fmt.Sprintf(`"x%d": [%s]`, i, jsonItems(n+1+i, row)) }) + `, "rr": [` + list + `]}`,
		"behind many names":        "{" + jsonItems(2*maxMembers, func(i int) string { return fmt.Sprintf(`"x%d": 1`, i) }) + `, "rr": [` + list + `]}`,
		"packets":                  `{"ecg": [` + packets("[%s]") + `]}`,
		"packets on lines":         strings.ReplaceAll(packets(`{"ecg": [%s]}`), "},{", "}\n{"),
		"keyed by row":             `{"rr": ` + keyed(row, "%s") + "}",
		"rows keyed by number":     keyed(row, `{"rr": %s}`),
		"keyed by seconds":         `{"rr": ` + keyed(func(i int) string { return fmt.Sprint(float64(i) * 0.75) }, "%s") + "}",
		"keyed by the time of day": `{"rr": ` + keyed(func(i int) string { return fmt.Sprintf("2026-03-12T10:%02d:%02d", i/60, i%60) }, "%s") + "}",
	} {
		got, err := ConvertJSON(strings.NewReader(text))
		if want := "\n" + strings.ReplaceAll(list, ",", "\n") + "\n"; err != nil || !strings.HasSuffix(string(got), want) {
			t.Errorf("%s: %.60q, %v, want all %d values in a column", name, got, err, n)
		}
	}
}

func TestParallelJSONArraysAreColumns(t *testing.T) {
	got, err := ConvertJSON(strings.NewReader(`{"unit": "ms", "time": [0, 812, 1642], "laps": [1, 2, 3, 4], "rr": [null, "812", 830], "other": {"x": [7, 8, 9]}}`))
	for _, want := range []string{"# unit: ms\ntime\trr\n0\t\n812\t812\n1642\t830\n[", "laps\n1\n2\n3\n4\n[", "x\n7\n8\n9\n"} {
		if err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%q, %v, want %q in it", got, err, want)
		}
	}
}

// TestJSONWithUnorderedIndicesIsNotReadInPart: keys sorted as text put row 10 before row 2.
func TestJSONWithUnorderedIndicesIsNotReadInPart(t *testing.T) {
	members := strings.Split(jsonItems(2*maxMembers, func(i int) string { return fmt.Sprintf(`"%d": %s`, i, jsonInterval(i)) }), ",")
	slices.Sort(members)
	if got, says, err := beatsOf(`{"rr": {`+strings.Join(members, ",")+"}}", 0, Options{Content: RR, Unit: "ms"}); err == nil {
		t.Errorf("%d beats (%s), want a refusal", len(got), says)
	}
}

func TestJSONIsRefusedWithItsCause(t *testing.T) {
	for text, want := range map[string]string{
		`{"rr": [812, 830`:              "cut off",
		`{"rr": [812], "name": "secret`: "cut off",
		"{\"rr\": [812,\n 830 secret]}": "line 2, byte 6",
		`{'secret': [812, 830]}`:        "line 1, byte 2",
		strings.Repeat("[", maxDepth+1): ErrLargeJSON.Error(),
		strings.Repeat(`{"1":`, 1e4):    ErrLargeJSON.Error(),
	} {
		if _, err := ConvertJSON(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%.30s: %v, want %q", text, err, want)
		}
	}
	if _, err := ConvertJSON(strings.NewReader(strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth))); errors.Is(err, ErrLargeJSON) {
		t.Errorf("%d levels: %v", maxDepth, err)
	}
}
