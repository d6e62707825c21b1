package config

import (
	"fmt"
	"reflect"
	"slices"
)

// MaxPolicyBytes bounds a policy document: a POLICY record carries it.
const MaxPolicyBytes = 48 << 10

// Document is a policy document, with which a POLICY record replaces the cohorts and policy of
// cluster.yaml. The officers sign its bytes.
type Document struct {
	Version  int          `yaml:"version" required:"true" enum:"1" example:"1" doc:"version of this file's format"`
	Gateways []Assignment `yaml:"gateways" example:"[{id: gw-3, server: s1, patients: [p-0013]}]" doc:"gateways whose server or patients change; those not listed are as in cluster.yaml"`
	Cohorts  []Cohort     `yaml:"cohorts" example:"[{id: ward-a, patients: [p-0001, p-0002]}]" doc:"the complete list of cohorts"`
	Policy   []Rule       `yaml:"policy" example:"[{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002], min_cohort: 3, purpose: clinical}]" doc:"the complete list of access rules; a query that no rule allows is refused"`
}

// Assignment names the patients of a gateway and its home server.
type Assignment struct {
	ID       string   `yaml:"id" required:"true" example:"gw-3" doc:"name of the gateway"`
	Server   string   `yaml:"server" required:"true" example:"s1" doc:"its home server, which it connects to and which forwards queries to it"`
	Patients []string `yaml:"patients" example:"[p-0013]" doc:"pseudonyms of its patients"`
}

// ParseDocument decodes a policy document strictly. [Cluster.WithDocument] checks it against a
// cluster.
func ParseDocument(file string, data []byte) (*Document, error) {
	if len(data) > MaxPolicyBytes {
		return nil, Problems{{File: file, Message: fmt.Sprintf("the document has %d bytes, more than %d", len(data), MaxPolicyBytes)}}
	}
	d := new(Document)
	if _, problems := decode(file, data, d); len(problems) > 0 {
		return nil, problems
	}
	d.Policy = rulesWithDefaults(d.Policy)
	return d, nil
}

// CheckDocument validates a policy document as far as that is possible without the roster: it
// assumes that the queriers, gateways and patients exist. Errors are Problems.
func CheckDocument(file string, data []byte) (*Document, error) {
	d, err := ParseDocument(file, data)
	if err != nil {
		return nil, err
	}
	assumed := Cluster{Cohorts: d.Cohorts, Policy: d.Policy, Gateways: make([]Gateway, 1)}
	all := &assumed.Gateways[0].Patients
	for _, h := range d.Cohorts {
		*all = append(*all, h.Patients...)
	}
	for _, r := range d.Policy {
		*all = append(*all, r.Patients...)
		assumed.Queriers = append(assumed.Queriers, Querier{ID: r.Querier})
	}
	var ps Problems
	checkTags(reflect.ValueOf(*d), "", &ps)
	assumed.checkCohorts(&ps)
	assumed.checkPolicy(&ps)
	positions, _ := decode(file, data, new(Document))
	return d, positions.joinProblems(nil, ps)
}

// WithDocument returns a copy of the cluster with the policy document applied. Errors are
// [Problems].
func (c *Cluster) WithDocument(d *Document) (*Cluster, error) {
	out := c.clone()
	var ps Problems
	for i, a := range d.Gateways {
		g, ok := out.Gateway(a.ID)
		if !ok {
			ps.add(fmt.Sprintf("gateways[%d].id", i), "", "%q is not the id of a gateway", a.ID)
			continue
		}
		g.Server, g.Patients = a.Server, slices.Clone(a.Patients)
		if s, ok := out.ServerOrSuccessor(a.Server); ok {
			g.Server = s.ID
		}
	}
	out.Cohorts, out.Policy = d.Cohorts, rulesWithDefaults(d.Policy)
	ps = append(ps, out.problems()...)
	if err := ps.err(); err != nil {
		return nil, err
	}
	return out, nil
}
