package issuer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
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
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/founding"
	"statnet/wire"
)

// takenFile, in the issuer's data directory, lists the digests of its machine's files that another machine has stored.
const takenFile = "machine.taken"

// isHere is the line that the issuer adds to the list of keys of a node on its own machine.
var isHere = []byte("on the issuer's machine\n")

// machineFiles implements [wire.MachineHandler] for an issuer outside a ward.
type machineFiles struct {
	node *node.Node
	mu   sync.Mutex // guards the files

	// isElsewhere has the ids whose files are of other machines. Every node asks each minute for those of this one, and
	// reading all others each time would hold up the status of a large cluster. Guarded by mu.
	isElsewhere map[string]bool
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
func (m *machineFiles) HandMachineFile(ctx context.Context, machine string, sealed, keys []byte) error {
	id, err := m.caller(ctx)
	if err != nil {
		return err
	}
	if machine == m.node.Machine {
		keys = slices.Concat(keys, isHere)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.isElsewhere, id)
	if err := (backup.MachineFile{Sealed: sealed, Keys: keys}).Hold(m.node.Config.DataDir, id); err != nil {
		return wire.NewError(wire.CodeUnavailable, "store the file of %s: %v", id, err)
	}
	return nil
}

// TakeMachineFile implements [wire.MachineHandler].
func (m *machineFiles) TakeMachineFile(ctx context.Context, machine string, held [][]byte) (out wire.TakenFile, err error) {
	id, err := m.caller(ctx)
	if err != nil {
		return out, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	isCallerHere, data := machine == m.node.Machine, m.node.Config.DataDir
	if callers := backup.HeldMachineFile(data, id); callers.Has(isHere) == isCallerHere { // otherwise the caller has moved
		out.Callers = callers.Digest()
	}
	if isCallerHere {
		return out, nil
	}
	taken := m.taken()
	for _, f := range m.files(m.isElsewhere) {
		switch {
		case !f.isHere:
			m.isElsewhere[f.id] = true
		case !slices.ContainsFunc(held, func(digest []byte) bool { return bytes.Equal(digest, f.Digest()) }):
			out.ID, out.Sealed = f.id, f.Sealed
			return out, nil
		case !bytes.Contains(taken, f.takenLine()):
			taken = append(taken, f.takenLine()...)
			if err := disk.WriteFile(filepath.Join(data, takenFile), taken); err != nil {
				return out, err
			}
		}
	}
	return out, nil
}

// memberFile is the machine's file of a member.
type memberFile struct {
	backup.MachineFile
	id     string
	isHere bool // it is of the issuer's machine, so another must hold it
}

func (f memberFile) takenLine() []byte { return fmt.Appendf(nil, "%x\n", f.Digest()) }

// files returns the issuer's own file, and then those that members have submitted, except for some ids.
func (m *machineFiles) files(except map[string]bool) []memberFile {
	c := m.node.Config
	all := []memberFile{{backup.OwnMachineFile(c.Dir), c.ID, true}}
	for _, n := range m.node.Live().Members() {
		if !except[n.ID] {
			f := backup.HeldMachineFile(c.DataDir, n.ID)
			all = append(all, memberFile{f, n.ID, f.Has(isHere)})
		}
	}
	return slices.DeleteFunc(all, func(f memberFile) bool { return f.Sealed == nil })
}

func (m *machineFiles) taken() []byte {
	digests, _ := os.ReadFile(filepath.Join(m.node.Config.DataDir, takenFile)) // the next calls confirm them again
	return digests
}

// addReport adds to the details of a status whether another machine holds the present keys of each machine of the roster.
func (m *machineFiles) addReport(detail map[string]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	roster, ward, taken := m.node.Live(), nodeconfig.WardOf(m.node.Config.Dir), m.taken()
	files := m.files(nil)
	var report []health.HeldMachine
	for _, machine := range founding.MachinesNow(ward, roster) {
		held, isSealed := health.HeldMachine{UnprotectedMachine: describe(machine, ward), IsHeld: true}, true
		for _, n := range machine.Nodes {
			keys := keyLinesOf(n, roster)
			at := slices.IndexFunc(files, func(f memberFile) bool { return f.Has(keys) })
			switch {
			case at < 0:
				held.IsHeld, isSealed = false, false
			case files[at].isHere && !bytes.Contains(taken, files[at].takenLine()):
				held.IsHeld = false
			case files[at].Has(backup.OptOutLine(n.Path())):
				held.OptedOut = append(held.OptedOut, n.Path())
			}
		}
		if isSealed && !held.IsHeld {
			held.Remedy = "statnet status, in a minute; a node of another machine fetches the file"
		}
		report = append(report, held)
	}
	text, _ := json.Marshal(report) // it has only strings
	detail[health.MachinesKey] = string(text)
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

// describe assumes that a machine keeps its nodes as this one does, whose folder of statnet up is ward.
func describe(m founding.Machine, ward string) health.UnprotectedMachine {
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
