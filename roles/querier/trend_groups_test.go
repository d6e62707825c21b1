package querier

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/must"
)

func TestDividePatients(t *testing.T) {
	rule := func(statistics, patients string) config.Rule {
		return config.Rule{Querier: "dr-a", Statistics: strings.Fields(statistics), Signals: []string{"rr"}, Patients: strings.Fields(patients)}
	}
	hourly := rule("course ecg", "a b c")
	hourly.Grain = config.Duration(time.Hour)
	for name, tt := range map[string]struct {
		policy           []config.Rule
		withECG, without string
	}{
		"no rule":               {nil, "", ""},
		"one rule":              {[]config.Rule{rule("course ecg", "b a a")}, "[a b]+ecg", "[a b]"},
		"revoked and regranted": {[]config.Rule{rule("course ecg", "b"), rule("course ecg", "a c")}, "[a c]+ecg [b]+ecg", "[a c] [b]"},
		"ECG of one":            {[]config.Rule{rule("course", "a b c"), rule("course ecg", "b")}, "[b]+ecg [a c]", "[a b c]"},
		"overlapping rules":     {[]config.Rule{rule("course", "a b"), rule("course", "b c d"), rule("course", "c")}, "[b c d] [a]", "[b c d] [a]"},
		"ECG without a trend":   {[]config.Rule{rule("course", "a"), rule("ecg mean", "a b")}, "[a]", "[a]"},
		"no longer present":     {[]config.Rule{rule("course ecg", "z"), rule("course", "a z")}, "[a]", "[a]"},
		"a coarse grain":        {[]config.Rule{rule("course", "b"), hourly}, "[b] [a c]", "[b] [a c]"},
		"another querier":       {[]config.Rule{{Querier: "dr-b", Statistics: []string{"course"}, Signals: []string{"rr"}, Patients: []string{"a"}}}, "", ""},
		"another signal":        {[]config.Rule{{Querier: "dr-a", Statistics: []string{"course"}, Signals: []string{"hr"}, Patients: []string{"a"}}}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := &config.Cluster{Policy: tt.policy, Gateways: []config.Gateway{{Patients: []string{"a", "b", "c", "d"}}}}
			must.Equal(t, listTrendGroups(DividePatients(c, "dr-a", true)), tt.withECG)
			must.Equal(t, listTrendGroups(DividePatients(c, "dr-a", false)), tt.without)
		})
	}
}

func listTrendGroups(groups []TrendGroup) string {
	var texts []string
	for _, g := range groups {
		text := fmt.Sprint(g.Patients)
		if g.Spec.ECG {
			text += "+ecg"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " ")
}
