package founding

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
)

const (
	// maxGenesisAge leaves a day in which the recordings, which end before GENESIS, can still be proven.
	maxGenesisAge = fsm.MaxSampleAge - 24*time.Hour

	// maxClockLead is how far the coordinator's clock may be ahead, as for its certificates.
	maxClockLead = 10 * time.Minute
)

// check accepts a cluster.yaml and a GENESIS only if they follow from this machine's copy of the plan,
// its own keys and the given root. It takes nothing from them but the other machines' keys and the time.
func (f *Founder) check(text, genesis []byte, root [32]byte) (provision.Founded, error) {
	cluster, err := config.ParseCluster(provision.ClusterFile, text)
	if err != nil {
		return provision.Founded{}, err
	}
	if err := f.checkCluster(cluster, root); err != nil {
		return provision.Founded{}, err
	}
	created, err := checkGenesis(genesis, cluster)
	if err == nil {
		err = f.checkTime(created)
	}
	return provision.Founded{Ward: f.Plan.Ward, Cluster: cluster, Genesis: genesis, Created: created}, err
}

func (f *Founder) checkCluster(got *config.Cluster, root [32]byte) error {
	keys := provision.PublicKeysOf(got)
	maps.Copy(keys, f.public)
	wanted := f.Plan.cluster(keys, root).Values()
	listed := got.Values()
	if v, found := firstAbsent(listed, wanted); found {
		return fmt.Errorf("%s has %s: %.80s, which follows neither from %s nor from this machine's keys and token", provision.ClusterFile, v.Key, v.Text, f.Plan.File)
	}
	if v, found := firstAbsent(wanted, listed); found {
		return fmt.Errorf("%s lacks %s: %.80s, which %s has", provision.ClusterFile, v.Key, v.Text, f.Plan.File)
	}
	return nil
}

// firstAbsent returns the first of some values that others lacks. A key names its position in each list.
func firstAbsent(values, others []config.Value) (v config.Value, found bool) {
	has := map[config.Value]bool{}
	for _, other := range others {
		has[other] = true
	}
	if i := slices.IndexFunc(values, func(v config.Value) bool { return !has[v] }); i >= 0 {
		return values[i], true
	}
	return v, false
}

// checkGenesis returns the time of a GENESIS that begins a new ledger for the cluster. It accepts only
// this build's protocol version.
func checkGenesis(leaf []byte, cluster *config.Cluster) (created time.Time, err error) {
	g, err := decodeGenesis(leaf, cluster)
	if err != nil {
		return created, fmt.Errorf("GENESIS is not the first record of this cluster's ledger: %w", err)
	}
	created = time.UnixMilli(int64(g.UnixMS)).UTC()
	switch {
	case fsm.IsOutdated(g.FSM): // the ledger refuses a newer one, but accepts those in which only TLS protects the servers' seeds
		err = fmt.Errorf("GENESIS has protocol version %d, want this build's %d", g.FSM, fsm.Version)
	case g.Previous != nil:
		err = errors.New("GENESIS names a predecessor, want a new ledger")
	}
	return created, err
}

// errTime marks a GENESIS whose time this machine refuses. A wrong clock or a delay explains that
// as well as a dishonest coordinator does.
var errTime = errors.New("the time of GENESIS is refused")

// checkTime refuses a GENESIS from the future. Only a machine with a verifier or a server refuses an
// old one. Any other may come late, and a gateway checks the age of each recording.
func (f *Founder) checkTime(created time.Time) error {
	now := f.Now()
	e := &cli.Error{Code: cli.VerificationFailed, Err: errTime,
		Cause: fmt.Sprintf("GENESIS is dated %s, and this machine's clock reads %s", created.Format(time.RFC3339), now.UTC().Format(time.RFC3339)),
		Next:  "check this machine's clock and the coordinator's, and repeat the command"}
	switch {
	case created.Sub(now) > maxClockLead:
		e.What = "VERIFICATION FAILED: time: GENESIS lies in the future"
	case !f.Machine.runsCluster():
		return nil
	case now.Sub(created) > maxGenesisAge:
		e.What = "VERIFICATION FAILED: time: GENESIS is more than six days old"
		e.After = []string{"or:    if the cluster runs, " + replaceNodes, neverReady}
	default:
		return nil
	}
	return e
}

// decodeGenesis returns the payload of a leaf that the cluster's ledger accepts as its first.
func decodeGenesis(leaf []byte, cluster *config.Cluster) (*record.Genesis, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	g, ok := e.Payload.(*record.Genesis)
	if !ok {
		return nil, fmt.Errorf("it is a %s", e.Type)
	}
	command, err := record.Command(leaf)
	if err != nil {
		return nil, err
	}
	_, err = fsm.New(cluster).Step(0, command)
	return g, err
}
