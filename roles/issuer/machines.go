package issuer

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/founding"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/wire"
)

// takenFile, in the issuer's data directory, has the digest of its machine's file once another machine has stored that.
const takenFile = "machine.taken"

// machineFiles implements [wire.MachineHandler] for an issuer outside a ward.
type machineFiles struct {
	node *node.Node
	mu   sync.Mutex // guards the files
}

// caller returns the id of the node that has made a call. It refuses any enrolment but the roster's, because the
// certificate of a former one stays valid.
func (m *machineFiles) caller(ctx context.Context) (string, error) {
	peer := wire.PeerFrom(ctx)
	if key, isListed := m.node.Live().RecordKey(peer.Path()); !isListed || wire.PeerNamesOtherKey(ctx, record.KeyID(key)) {
		return "", wire.NewError(wire.CodeUnknownSigner, "the roster does not list this enrolment of %s", peer.Path())
	}
	return peer.ID, nil
}

// HandMachineFile implements [wire.MachineHandler].
func (m *machineFiles) HandMachineFile(ctx context.Context, file, keys []byte) error {
	id, err := m.caller(ctx)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := (backup.MachineFile{Sealed: file, Keys: keys}).Hold(m.node.Config.DataDir, id); err != nil {
		return wire.NewError(wire.CodeUnavailable, "store the file of %s: %v", id, err)
	}
	return nil
}

// TakeMachineFile implements [wire.MachineHandler].
func (m *machineFiles) TakeMachineFile(ctx context.Context, held []byte) (file, callers []byte, err error) {
	id, err := m.caller(ctx)
	if err != nil {
		return nil, nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.node.Config
	own, callers := backup.OwnMachineFile(c.Dir), backup.HeldMachineFile(c.DataDir, id).Digest()
	switch {
	case own.Sealed == nil || !bytes.Equal(held, own.Digest()):
		return own.Sealed, callers, nil
	case m.isTaken(own):
		return nil, callers, nil
	}
	return nil, callers, disk.WriteFile(filepath.Join(c.DataDir, takenFile), held)
}

func (m *machineFiles) isTaken(own backup.MachineFile) bool {
	digest, _ := os.ReadFile(filepath.Join(m.node.Config.DataDir, takenFile))
	return bytes.Equal(digest, own.Digest())
}

// addReport adds to the details of a status each machine of the roster of which no other machine holds the present keys.
func (m *machineFiles) addReport(detail map[string]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c, roster := m.node.Config, m.node.Live()
	ward := nodeconfig.WardOf(c.Dir)
	var files []backup.MachineFile
	if own := backup.OwnMachineFile(c.Dir); m.isTaken(own) {
		files = append(files, own)
	}
	for _, n := range roster.Members() {
		files = append(files, backup.HeldMachineFile(c.DataDir, n.ID))
	}
	var report health.Machines
	for _, machine := range founding.MachinesNow(ward, roster) {
		isLacking := func(n config.Member) bool {
			return !slices.ContainsFunc(files, func(f backup.MachineFile) bool { return f.Has(keyLinesOf(n, roster)) })
		}
		if slices.ContainsFunc(machine.Nodes, isLacking) {
			report.Unprotected = append(report.Unprotected, describeUnprotected(machine, ward))
		}
	}
	report.AddTo(detail)
}

// keyLinesOf lists the keys that the roster has of a member.
func keyLinesOf(m config.Member, roster *config.Cluster) []byte {
	lines := backup.KeyLine(m.Path(), m.RecordKey)
	for _, v := range roster.Verifiers {
		if m.Role == config.RoleVerifier && v.ID == m.ID {
			lines = append(lines, backup.KeyLine(m.Path(), v.CosignKey)...)
		}
	}
	return lines
}

// describeUnprotected assumes that a machine keeps its nodes as this one does, whose folder of statnet up is ward.
func describeUnprotected(m founding.Machine, ward string) health.UnprotectedMachine {
	out, folder := health.UnprotectedMachine{Machine: m.String()}, m.Nodes[0].ID
	for _, n := range m.Nodes {
		out.Nodes = append(out.Nodes, n.Path())
		if m.HasWardFolder() && n.Role == config.RoleOperator {
			folder = filepath.Join(filepath.Base(ward), nodeconfig.OperatorLink)
		}
	}
	switch {
	case nodeconfig.Sudo(ward) == "":
		out.Remedy = "statnet backup FILE --config " + cli.QuotePath(filepath.Join(folder, "node.yaml"))
	case m.Count(config.RoleQuerier) == len(m.Nodes):
		out.Remedy = "statnet backup FILE"
	default:
		out.Remedy = "sudo statnet backup FILE"
	}
	return out
}
