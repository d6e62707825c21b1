package founding

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// waitingFor begins the text of the error by which a coordinator names the missing machines. statnet
// 0.12 matches it.
const waitingFor = "waiting for "

// isWaiting reports whether the coordinator has stored the keys, and lacks those of other machines.
func isWaiting(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && e.Code == wire.CodeUnavailable && strings.HasPrefix(e.Text, waitingFor)
}

// cluster returns the values of cluster.yaml that follow from the plan, the keys and the root.
func (p *Plan) cluster(keys provision.PublicKeys, root [32]byte) *config.Cluster {
	c := p.Ward.Cluster(keys.Get)
	c.Roots = []config.Hex{root[:]}
	return c
}

func (c *coordinator) isSealed() bool { return exists(filepath.Join(c.draft(), provision.GenesisFile)) }

// sealIfComplete returns cluster.yaml and GENESIS, which it writes once. While machines are missing, it
// returns a [*wire.Error] that names them.
func (c *coordinator) sealIfComplete() (cluster, genesis []byte, err error) {
	c.sealing.Lock()
	defer c.sealing.Unlock()
	clusterFile, genesisFile := filepath.Join(c.draft(), provision.ClusterFile), filepath.Join(c.draft(), provision.GenesisFile)
	if c.isSealed() {
		cluster, errCluster := os.ReadFile(clusterFile)
		genesis, errGenesis := os.ReadFile(genesisFile)
		return cluster, genesis, errors.Join(errCluster, errGenesis)
	}
	keys, err := c.collectKeys()
	if err != nil {
		return nil, nil, err
	}
	sealed, genesis, err := provision.Seal(c.Plan.cluster(keys, c.root), c.keys[c.operator.Path()].Record, c.Now().UTC(), nil)
	if err != nil {
		return nil, nil, &cli.Error{Code: cli.VerificationFailed, Err: err, What: "found " + c.Plan.Ward.Name + ": the machines' keys form no valid cluster", Cause: err.Error(),
			Next: "delete the file of the machine at fault from " + string(c.invitations) + ", and repeat the command"}
	}
	if err := writeFile(clusterFile, sealed.Raw); err != nil {
		return nil, nil, err
	}
	return sealed.Raw, genesis, writeFile(genesisFile, genesis) // its rename decides
}

// collectKeys returns the public keys of all machines.
func (c *coordinator) collectKeys() (provision.PublicKeys, error) {
	keys := maps.Clone(c.public)
	var missing []string
	for _, m := range c.Plan.Machines[1:] {
		i, err := c.invitations.read(m.Name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if i == nil || len(i.Awaited) > 0 {
			missing = append(missing, m.Name)
			continue
		}
		maps.Copy(keys, i.currentKeys())
	}
	if len(missing) > 0 {
		return nil, wire.NewError(wire.CodeUnavailable, waitingFor+"%s", strings.Join(missing, ", "))
	}
	return keys, nil
}
