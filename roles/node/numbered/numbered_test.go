package numbered

import (
	"slices"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestANumberIsReadAsPeopleTypeIt(t *testing.T) {
	for text, want := range map[string]Patch{
		"7": 7, "07": 7, " 7 ": 7, "strap-7": 7, "Strap 7": 7, "strap7": 7, "9999": Max,
		"": None, "0": None, "-7": None, "+7": None, "7a": None, "7 8": None, "7,8": None, "1e1": None, "0x7": None, "10000": None, "65543": None, "strap": None, "strap--7": None,
	} {
		got, err := Parse(text)
		if got != want || (err == nil) != (want != None) {
			t.Errorf("Parse(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
}

func FuzzAPatchHasOneLabel(f *testing.F) {
	for _, id := range []string{"strap-7", "strap-07", "strap7", "7", "strap-0", "STRAP-7"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		if n, ok := FromLabel(id); ok && (n.Label() != id || n < 1 || n > Max || !config.ValidID(id)) {
			t.Errorf("%q is the label of %d", id, n)
		}
	})
}

// home returns a cluster whose gateway has the patients a, b and strap-9, and whose doctor may query the cohort strap-8.
func home(cohorts map[string][]string) *config.Cluster {
	c := &config.Cluster{
		Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"a", "b", "strap-9"}}},
		Policy:   []config.Rule{{Querier: "dr-a", Cohorts: []string{"strap-8"}}},
	}
	for id, patients := range cohorts {
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: id, Patients: patients})
	}
	return c
}

func TestADoubtRecordsNobody(t *testing.T) {
	for name, tt := range map[string]struct {
		cohorts map[string][]string
		worn    Patch // by a
		doubt   string
	}{
		"a loan":            {map[string][]string{"strap-1": {"a"}, "strap-2": {"b"}, "all": {"a", "b"}}, 1, ""},
		"no loan":           {map[string][]string{"all": {"a"}}, None, ""},
		"two wearers":       {map[string][]string{"strap-1": {"a", "b"}}, None, "the policy lends strap 1 to more than one patient"},
		"two straps":        {map[string][]string{"strap-10": {"a"}, "strap-1": {"a"}}, None, "the policy lends this patient strap 1 and strap 10"},
		"a granted cohort":  {map[string][]string{"strap-8": {"a"}}, None, ""},
		"a patient's id":    {map[string][]string{"strap-9": {"a"}}, None, ""},
		"another spelling":  {map[string][]string{"strap-01": {"a"}}, None, ""},
		"beside such a one": {map[string][]string{"strap-1": {"a"}, "strap-8": {"a", "b"}}, 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := home(tt.cohorts)
			must.Equal(t, WornBy(c, "a"), tt.worn)
			must.Equal(t, Doubt(c, "a"), tt.doubt)
			for n := Patch(1); n <= 10; n++ {
				must.Equal(t, Wearer(c, n) == "a", n == tt.worn)
			}
		})
	}
}

func TestLendingLeavesOnePatchAndOneWearer(t *testing.T) {
	c := home(map[string][]string{"strap-1": {"a"}, "strap-2": {"b"}, "strap-8": {"a"}})
	shared := c.Cohorts
	before := slices.Clone(shared)
	for _, taken := range []Patch{2, 8, 9} {
		if err := Lend(c, taken, "a"); err == nil {
			t.Errorf("%s was lent", taken)
		}
	}
	must.OK(t, Lend(c, 3, "a"))
	must.Equal(t, Loans(c), []Loan{{2, []string{"b"}}, {3, []string{"a"}}})
	must.Equal(t, Cohorts(c), []config.Cohort{{ID: "strap-8", Patients: []string{"a"}}})
	must.Equal(t, shared, before) // the ledger's state owns this list
}

func TestReturningASharedPatchLeavesItToNobody(t *testing.T) {
	c := home(map[string][]string{"strap-1": {"a", "b"}})
	Return(c, "a")
	must.Equal(t, Wearer(c, 1), "")
	must.Equal(t, LentTo(c, "b"), nil)
}
