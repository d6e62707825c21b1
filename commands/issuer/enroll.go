package issuer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/founding"
	"statnet/roles/operator/issuer"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// Request holds the arguments of `statnet enroll`.
type Request struct {
	Token  *pki.Token
	Dir    string // of the new node
	Proofs string // folder of proof keys to copy, "" for none

	Listen, RaftListen string // of a verifier; a server has only Listen
}

// Outcome is the output of `statnet enroll`: the new node, and the steps that remain.
type Outcome struct {
	Schema    string    `json:"schema"` // "statnet.enroll.v1"
	Node      string    `json:"node"`
	Dir       string    `json:"dir"`
	Config    string    `json:"config"`
	RecordKey string    `json:"record_key"`
	Expires   time.Time `json:"certificate_expires"`
	Approve   string    `json:"approve,omitempty"` // the command that approves the request filed with the issuer
	Propose   string    `json:"propose,omitempty"` // the alternative: a roster proposal made by hand
	Missing   []string  `json:"missing,omitempty"` // further steps

	// Fingerprint identifies the request that the issuer has filed: see [wire.JoinRequest.Fingerprint].
	Fingerprint string `json:"fingerprint,omitempty"`

	// Passphrase opens the machine's file, and is stored nowhere. It is absent in a ward.
	Passphrase string `json:"passphrase,omitempty"`

	paper          string // the passphrase, with the command that needs it
	note           string // where the node was installed
	access         string // of a gateway: who can grant access to its patients
	grantFlags     string // of a querier: see [grantFlags]
	start          string // the command that starts a server or verifier without a service
	bringsPatients bool
}

// Enroll generates keys, redeems the token and writes the node's directory. On failure it removes
// everything, because uncertified keys are of no use.
func Enroll(ctx context.Context, r Request) (*Outcome, error) {
	id := r.Token.Identity
	keys, err := provision.GenerateKeys(r.Dir, id)
	if err != nil {
		return nil, explainDir(r.Dir, err)
	}
	out, err := enroll(ctx, r, keys)
	if err != nil {
		keys.Discard()
		return nil, err
	}
	return out, nil
}

func enroll(ctx context.Context, r Request, keys *provision.NewKeys) (*Outcome, error) {
	id := r.Token.Identity
	sent := wire.JoinRequest{Node: id.Path(), Address: r.Listen, Raft: r.RaftListen}
	if id.Role == pki.RoleVerifier {
		sent.CosignKey, sent.Instance = config.Hex(keys.Cosign.Public()), keys.Instance[:]
	}
	got, err := redeemToken(ctx, r.Token, keys.TLSKeyFile, keys.Record, &sent)
	if err != nil {
		return nil, err
	}
	sent.RecordKey = config.Hex(keys.Record.Public())
	filed := got.Filed
	if filed == nil {
		return nil, badResponseError(id, errors.New("the issuer has filed no request to join; install the newest statnet on its machine"))
	}
	if err := checkFiled(sent, *filed); err != nil {
		return nil, badResponseError(id, err)
	}
	r.Listen, r.RaftListen = filed.Address, filed.Raft
	if err := provision.WriteJoined(r.Dir, provision.Joined{
		Identity: id, Certificate: got.Certificate, Root: got.Root, Cluster: got.Cluster, Genesis: got.Genesis,
		Renew:     config.Renew{Issuer: got.Issuer.ID, Address: got.RenewAddress},
		WardHost:  filed.WardHost,
		ProofKeys: r.Proofs, TestKeys: filed.TestKeys, AutoCeremony: filed.AutoCeremony,
		Patients: filed.Patients, Listen: r.Listen, RaftListen: r.RaftListen,
	}); err != nil {
		return nil, badResponseError(id, err)
	}
	out, err := checkWritten(r)
	if err != nil {
		return nil, badResponseError(id, err)
	}
	out.RecordKey, out.Propose = keys.Record.PublicHex(), proposeCommandLine(r, keys, filed.Replaces)
	out.Fingerprint = filed.Fingerprint()
	out.Approve = "sudo statnet roster approve " + id.ID + " --fingerprint " + out.Fingerprint + " --yes"
	if len(filed.Patients) > 0 {
		out.Approve += " " + officerKeyFlag
		out.bringsPatients = true
	}
	if issuer.Listens(id.Role) {
		out.start = "statnet " + id.Role + " --config " + cli.QuotePath(out.Config)
	}
	if id.Role == pki.RoleQuerier {
		out.Missing = append(out.Missing, "grant it access, unless it has rights already: sudo statnet policy grant "+id.ID+out.grantFlags+" --yes "+officerKeyFlag)
	}
	if id.Role == pki.RoleGateway {
		if len(filed.Patients) == 0 {
			out.Missing = append(out.Missing, "number its patches, on this gateway: sudo statnet patch assign strap-NUMBER ADDRESS",
				"admit its patients on the page Ward, or: sudo statnet patient admit PATIENT --gateway "+id.ID+" --doctor DOCTOR --strap NUMBER --yes "+officerKeyFlag)
		} else {
			out.Missing = append(out.Missing, "assign their patches: sudo statnet patch assign PATIENT ADDRESS")
		}
	}
	return out, nil
}

// checkFiled returns an error unless the issuer has filed the node's own name, keys and addresses.
// The fingerprint that the node prints would otherwise vouch for a stranger's.
func checkFiled(sent, filed wire.JoinRequest) error {
	sent.Patients, sent.Replaces = filed.Patients, filed.Replaces
	sent.Address, sent.Raft = cmp.Or(sent.Address, filed.Address), cmp.Or(sent.Raft, filed.Raft)
	switch {
	case sent.Fingerprint() != filed.Fingerprint():
		return errors.New("the issuer has filed another name, key or address than this node sent")
	case !issuer.MayJoin(filed):
		return errors.New("the issuer has filed a server that replaces none")
	}
	return nil
}

// checkWritten loads the written directory as the node will at its start. Outside a ward it also seals the machine's file.
func checkWritten(r Request) (*Outcome, error) {
	id, file := r.Token.Identity, filepath.Join(r.Dir, provision.NodeFile)
	n, err := checkFolder(file)
	if err != nil {
		return nil, err
	}
	out := &Outcome{Schema: "statnet.enroll.v1", Node: id.Path(), Dir: r.Dir, Config: file, Expires: n.Credentials.Expires().UTC()}
	if len(n.Cluster.SharedComputer) == 0 {
		machine := founding.Sealable{Nodes: []*config.Node{n.Config}}
		passphrase, err := machine.SealNew()
		if err != nil {
			return nil, err
		}
		out.Passphrase, out.paper = passphrase.Reveal(), machine.Paper(passphrase)
		if id.Role == pki.RoleGateway {
			out.paper += "\nAnother machine will hold its recordings, encrypted. To prevent that, add deposits: false to its node.yaml before it records, and run statnet backup."
		}
	}
	out.grantFlags = grantFlags(n.Cluster)
	if warning := n.Cluster.AccessWarning(); warning != "" && id.Role == pki.RoleGateway {
		out.access = warning + "\nThese numbers are from the cluster's creation; once this gateway is approved, statnet roster show lists today's officers."
	}
	return out, nil
}

// grantFlags returns the flags of a first grant that suits the cluster as it was created. In a cluster
// that serves only research they name the first study, whose rule the new querier then inherits.
func grantFlags(c *config.Cluster) string {
	servesCare := slices.ContainsFunc(c.Policy, func(r config.Rule) bool { return r.Purpose != "research" })
	if len(c.Policy) > 0 && !servesCare {
		return " --cohort " + c.Policy[0].Cohorts[0] + " --purpose research"
	}
	if _, hasAll := c.Cohort("all"); !hasAll && len(c.Cohorts) > 0 {
		return " --cohort " + c.Cohorts[0].ID
	}
	return " --cohort all"
}

// checkFolder loads the node of a node.yaml without starting it.
func checkFolder(file string) (*node.Node, error) {
	cfg, err := config.ReadNode(file)
	if err != nil {
		return nil, err
	}
	cluster, err := config.ReadCluster(cfg.Cluster)
	if err != nil {
		return nil, err
	}
	genesis, err := os.ReadFile(cfg.Genesis)
	if err != nil {
		return nil, err
	}
	return node.Check(cfg, cluster, genesis)
}

// proposeCommandLine returns the command that proposes adding the new node to the roster.
func proposeCommandLine(r Request, keys *provision.NewKeys, replaces string) string {
	id := r.Token.Identity
	change := fmt.Sprintf("--add %s=%s", id.Path(), keys.Record.PublicHex())
	if id.Role == pki.RoleVerifier {
		change = fmt.Sprintf("--add-verifier id=%s,address=%s,raft=%s,record_key=%s,cosign_key=%s,instance=%x",
			id.ID, r.Listen, r.RaftListen, keys.Record.PublicHex(), keys.Cosign.PublicHex(), keys.Instance)
	}
	if id.Role == pki.RoleServer {
		change = fmt.Sprintf("--replace-server old=%s,new=%s,address=%s,record_key=%s", replaces, id.ID, r.Listen, keys.Record.PublicHex())
	}
	return fmt.Sprintf("statnet roster propose %s --reason 'new %s' --out %s.json", change, id.Role, id.ID)
}

// redeemToken exchanges the token for a certificate for an existing key. sent is the join request
// to file, or nil.
func redeemToken(ctx context.Context, t *pki.Token, tlsKeyFile string, record *pki.RecordKey, sent *wire.JoinRequest) (wire.Enrolled, error) {
	key, err := pki.LoadKey(tlsKeyFile)
	if err != nil {
		return wire.Enrolled{}, err
	}
	request, err := pki.Request(t.Identity, key)
	if err != nil {
		return wire.Enrolled{}, err
	}
	got, err := wire.Enrol(ctx, t, request, record.Public(), sent, fsm.Version, time.Now)
	if err != nil {
		return got, explain(t, err)
	}
	return got, nil
}

// Again fetches a new certificate for a node whose own has expired and therefore cannot be renewed.
// The node keeps its keys and its place in the roster.
func Again(ctx context.Context, t *pki.Token, cfg *config.Node) (*Outcome, error) {
	if cfg.Path() != t.Identity.Path() {
		return nil, cli.Usagef("statnet token create --help", "TOKEN: it is for %s, %s is %s", t.Identity.Path(), cfg.File, cfg.Path())
	}
	record, err := pki.LoadRecordKey(cfg.Keys.RecordKeyFile, cfg.Path())
	if err != nil {
		return nil, err
	}
	got, err := redeemToken(ctx, t, cfg.Keys.TLSKeyFile, record, nil)
	if err != nil {
		return nil, err
	}
	root, err := os.ReadFile(cfg.Keys.Root)
	if err != nil {
		return nil, err
	}
	if !bytes.Contains(root, bytes.TrimSpace(got.Root)) {
		return nil, badResponseError(t.Identity, fmt.Errorf("the token's root certificate is not in %s", cfg.Keys.Root))
	}
	file := filepath.Join(cfg.DataDir, pki.RenewedFile)
	if err := errors.Join(disk.MakeFolder(cfg.DataDir), disk.WriteFile(file, got.Certificate), disk.LikeFolder(file)); err != nil {
		return nil, err
	}
	creds, err := pki.LoadCredentials(file, cfg.Keys.TLSKeyFile, cfg.Keys.Root)
	if err == nil && creds.Identity != t.Identity {
		err = fmt.Errorf("the certificate was issued to %s", creds.Identity.URI())
	}
	if err != nil {
		return nil, badResponseError(t.Identity, errors.Join(err, os.Remove(file)))
	}
	return &Outcome{Schema: "statnet.enroll.v1", Node: cfg.Path(), Dir: cfg.Dir, Config: cfg.File,
		RecordKey: hex.EncodeToString(record.Public()), Expires: creds.Expires().UTC()}, nil
}

func explainDir(dir string, err error) error {
	if _, ok := errors.AsType[*provision.NotEmptyError](err); ok {
		return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("--dir %s: the directory is not empty", dir), Err: err,
			Cause: "a node's keys are never overwritten", Next: "choose another --dir; a node that only needs a new certificate: statnet enroll TOKEN --again --config " + cli.QuotePath(filepath.Join(dir, provision.NodeFile))}
	}
	return nodeconfig.Explain("write "+dir, dir, err)
}

// explain turns an enrolment error into a [cli.Error] with advice for its cause.
func explain(t *pki.Token, err error) error {
	again := fmt.Sprintf("ask the operator for a new token: statnet token create --role %s --id %s", t.Identity.Role, t.Identity.ID)
	if t.Identity.Role == pki.RoleServer && wire.Code(err) == wire.CodeMalformed {
		return &cli.Error{Code: cli.Usage, What: "TOKEN: the token is for " + t.Identity.Path() + ", and a server cannot join a running cluster", Cause: err.Error(), Err: err,
			Next: "to renew the certificate of a server that the roster lists, add --again; to replace a lost server: statnet token create --role server --id NEW --replaces LOST"}
	}
	switch wire.Code(err) {
	case wire.CodePhase:
		return &cli.Error{Code: cli.Usage, What: "TOKEN: it founds a cluster, which needs the cluster's file", Cause: err.Error(), Err: err,
			Next: "statnet enroll TOKEN -f FILE; the token is still valid"}
	case wire.CodeUnknownSigner:
		return &cli.Error{Code: cli.NotAuthorised, What: "enroll " + t.Identity.Path() + " --again: a new certificate does not undo a removal", Cause: err.Error(), Err: err,
			Next: "stop the node, move its folder and its data away, and run statnet enroll TOKEN without --again; the token is still valid"}
	case wire.CodeNotAllowed, wire.CodeMalformed:
		return &cli.Error{Code: cli.NotAuthorised, What: "enroll " + t.Identity.Path() + ": the issuer refuses", Cause: err.Error(), Next: again, Err: err}
	case wire.CodeBadAnswer:
		return badResponseError(t.Identity, err)
	}
	if pki.IsRefusal(err) {
		return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: issuer: " + t.Issuer + " is not the one that the token names", Cause: err.Error(), Err: err,
			Next: "nothing was sent; check the address in the token with the operator"}
	}
	return &cli.Error{Code: cli.Unavailable, What: "enroll " + t.Identity.Path() + ": the issuer cannot be reached", Cause: err.Error(), Err: err,
		Next: "start it on the operator's machine: statnet issuer; if the connection broke off later, " + again}
}

func badResponseError(id pki.Identity, err error) error {
	return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: issuer: its answer for " + id.Path(), Cause: err.Error(), Err: err,
		Next: "tell the operator; the token is spent and nothing was kept"}
}

// officerKeyFlag appears in hints. Its path is that of the manual, which keeps the officers' keys
// off every node.
const officerKeyFlag = "--officer-key /media/usb/dpo-1.key"
