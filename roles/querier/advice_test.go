package querier

import (
	"errors"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/must"
)

// TestADoctorWithoutRightsIsSentToThePolicy checks that the advised command has the query's own
// values.
func TestADoctorWithoutRightsIsSentToThePolicy(t *testing.T) {
	_, q := newFakeCluster(t)
	const grant = "ask an operator to run: statnet policy grant "
	for _, tt := range []struct {
		name, querier string
		ask           Request
		statistic     stat.Statistic
		code          cli.Code
		want          string
	}{
		{"no rule", "dr-z", Request{}, stat.Mean, cli.NotAuthorised, grant + "dr-z --cohort ward-a --stat mean --signal rr"},
		{"no rule for research", "dr-z", Request{Cohort: "room-1", Purpose: "research"}, stat.Mean, cli.NotAuthorised, grant + "dr-z --cohort room-1 --stat mean --signal rr --purpose research"},
		{"no rule and no such cohort", "dr-z", Request{Cohort: "a; b"}, stat.Mean, cli.NotAuthorised, grant + "dr-z --cohort COHORT --stat mean --signal rr"},
		{"another statistic", "dr-a", Request{Cohort: "room-1"}, stat.Sum, cli.Refused, "; or " + grant + "dr-a --cohort room-1 --stat sum --signal rr"},
		{"another patient", "dr-a", Request{Patients: []string{"p-0002"}}, stat.Mean, cli.Refused, "; or " + grant + "dr-a --patient p-0002 --stat mean --signal rr"},
		{"only another purpose", "dr-a", Request{Purpose: "research"}, stat.Mean, cli.Refused, "--purpose clinical --cohort ward-a"},
		{"a new patient", "dr-a", Request{Patients: []string{"p-0010"}}, stat.Mean, cli.Usage, "statnet patient admit p-0010 --gateway GATEWAY --doctor dr-a"},
		{"no pseudonym", "dr-a", Request{Patients: []string{"a; b"}}, stat.Mean, cli.Usage, "statnet patient admit PATIENT --gateway GATEWAY --doctor dr-a"},
	} {
		q.ID = tt.querier
		ask := tt.ask
		ask.Spec = stat.Spec{Statistic: tt.statistic, Signal: stat.RR}
		ask.From, ask.To, ask.Timeout = q.Now().Add(-2*time.Hour), q.Now().Add(-time.Hour), time.Minute
		_, err := q.newDraft(ask, "server/s1")
		e, ok := errors.AsType[*cli.Error](explain.Error(err))
		if !ok || e.Code != tt.code || !strings.HasSuffix(e.Next, tt.want) || strings.Contains(e.Error()+e.Next, "cluster.yaml") {
			t.Errorf("%s: %#v, want exit code %d and advice that ends with %q", tt.name, err, tt.code, tt.want)
		}
	}
}

func TestALoanIsNoCohort(t *testing.T) {
	_, q := newFakeCluster(t)
	cohorts, lending := q.cohortIDs(), *q.Cluster
	lending.Cohorts = append([]config.Cohort{{ID: "strap-7", Patients: []string{"p-0001"}}}, lending.Cohorts...)
	q.Cluster = &lending
	must.Equal(t, q.cohortIDs(), cohorts)
	must.Equal(t, q.neededGrant(Request{}).Cohort, "ward-a")
	must.Equal(t, q.neededGrant(Request{Cohort: "strap-7"}).Cohort, "")
}
