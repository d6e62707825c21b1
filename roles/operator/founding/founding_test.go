package founding

import (
	"context"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// study is the three parties of [studyFile], of which the coordinator has started.
type study struct {
	a, b, res   *party
	coordinator *command
	tokens      map[string]*pki.Token
}

func startStudy(t *testing.T) *study {
	t.Helper()
	file := studyFile(t)
	s := &study{a: newParty(t, file), b: newParty(t, file), res: newParty(t, file)}
	s.coordinator = s.a.up(t)
	s.tokens = s.coordinator.tokens(t)
	return s
}

// restart interrupts the coordinator and repeats its command. It returns the tokens that it prints.
func (s *study) restart(t *testing.T) map[string]*pki.Token {
	t.Helper()
	must.Is(t, s.coordinator.interrupt(), context.Canceled)
	s.coordinator = s.a.up(t)
	return s.coordinator.tokens(t)
}

// finish enrols b and res, and agrees on all three machines.
func (s *study) finish(t *testing.T) {
	t.Helper()
	agree(t, s.b.enroll(t, s.tokens["b.example"]), s.res.enroll(t, s.tokens["res"]), s.coordinator)
}

// agree checks that all commands show one fingerprint while no node can start, and types yes.
func agree(t *testing.T, all ...*command) {
	t.Helper()
	for _, c := range all {
		must.Equal(t, c.fingerprint(t), all[0].fingerprint(t))
		must.Equal(t, c.canStart(), false)
	}
	for _, c := range all {
		must.OK(t, c.answer(t, "yes"))
		must.Equal(t, c.canStart(), true)
	}
}

func machinesIn(tokens map[string]*pki.Token) []string { return slices.Sorted(maps.Keys(tokens)) }

func TestEachMachineKeepsOnlyItsOwnKeys(t *testing.T) {
	s := startStudy(t)
	must.Equal(t, machinesIn(s.tokens), []string{"b.example", "res"})
	s.finish(t)
	all := map[string]bool{}
	for p, want := range map[*party]int{s.a: 9, s.b: 10, s.res: 2} { // a has the root's key and five issuing keys
		keys := secretsOf(t, p.home)
		must.Equal(t, len(keys), want)
		maps.Copy(all, keys)
	}
	must.Equal(t, len(all), 21)
	for _, id := range []string{"gw-b", "s1"} {
		n, err := config.ReadNode(filepath.Join(s.b.dir(), nodeconfig.ClusterDir, id, provision.NodeFile))
		must.OK(t, err)
		must.Equal(t, n.Proofs.Automatic(), true)
	}
}

func TestInterruptedCommandsResumeWithTheSameKeysAndTokens(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	must.Is(t, s.b.enroll(t, s.tokens["b.example"]).expect(t, "waiting for res").interrupt(), context.Canceled)
	keys := secretsOf(t, s.b.home)
	open := s.restart(t)
	must.Equal(t, machinesIn(open), []string{"res"})
	must.Equal(t, open["res"].Text(), s.tokens["res"].Text())
	s.finish(t)
	must.Equal(t, secretsOf(t, s.b.home), keys)
}

func TestWithoutYesNothingStartsAndTheSameFingerprintReturns(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	first := []*command{s.b.enroll(t, s.tokens["b.example"]), s.res.enroll(t, s.tokens["res"]), s.coordinator}
	want := s.coordinator.fingerprint(t)
	for _, c := range first {
		must.Equal(t, cli.CodeOf(c.answer(t, "no")), cli.Usage)
		must.Equal(t, c.canStart(), false)
	}
	s.a.now = noon.Add(time.Minute)
	s.coordinator = s.a.up(t)
	must.Equal(t, s.coordinator.fingerprint(t), want)
	s.finish(t)
}

func TestACrashWhileFilesAreWrittenIsRepaired(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	must.Is(t, s.b.enroll(t, s.tokens["b.example"]).expect(t, waitingFor).interrupt(), context.Canceled)
	testkit.Write(t, filepath.Join(s.b.dir(), draftDir, "v1", provision.NodeFile), "left by a crash after yes")
	_, err := provision.GenerateKeys(s.res.dir(), s.tokens["res"].Identity)
	must.OK(t, err)
	must.OK(t, os.Remove(filepath.Join(s.res.dir(), "record.key"))) // a crash between two keys
	s.finish(t)
}

func TestEnrolAfterSuccessNeedsNoCoordinator(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	s.finish(t)
	for p, machine := range map[*party]string{s.b: "b.example", s.res: "res"} {
		again := p.enroll(t, s.tokens[machine])
		must.OK(t, again.wait())
		must.Contains(t, again.said(), "applies no edit")
		must.ContainsIf(t, again.said(), filepath.Join(p.dir(), "cluster", "gw-b", "node.yaml"), p == s.b)
	}
}

func TestEnrolOverwritesNoOtherCluster(t *testing.T) {
	level.SkipIfQuick(t)
	first := startStudy(t)
	first.finish(t)
	second := startStudy(t)
	for p, machine := range map[*party]string{first.b: "b.example", first.res: "res"} {
		keys := secretsOf(t, p.home)
		p.file = second.a.file
		must.Equal(t, cli.CodeOf(p.enroll(t, second.tokens[machine]).wait()), cli.Usage)
		must.Equal(t, secretsOf(t, p.home), keys)
	}
}

func TestEnrolNamesAnUnreachableCoordinatorAndRetries(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	must.Is(t, s.coordinator.interrupt(), context.Canceled)
	b := s.b.enroll(t, s.tokens["b.example"]).expect(t, "the coordinator at "+s.tokens["res"].Issuer+" cannot be reached")
	agree(t, b, s.res.enroll(t, s.tokens["res"]), s.a.up(t))
}

func TestOnlyAnUnusedTokenExpires(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	must.Is(t, s.b.enroll(t, s.tokens["b.example"]).expect(t, waitingFor).interrupt(), context.Canceled)
	s.a.now = noon.Add(tokenLife - time.Second)
	must.Equal(t, s.restart(t)["res"].Text(), s.tokens["res"].Text())

	s.a.now = noon.Add(tokenLife)
	s.b.now, s.res.now = s.a.now, s.a.now
	fresh := s.restart(t)
	must.Equal(t, machinesIn(fresh), []string{"res"})
	s.res.enroll(t, s.tokens["res"]).mustRefuse(t, cli.NotAuthorised, "has replaced it")
	s.tokens["res"] = fresh["res"]
	s.finish(t)
}

// idleCoordinator has invited the machines of a file at noon, and serves nobody yet.
func idleCoordinator(t *testing.T, file string) (*coordinator, []*invitation) {
	t.Helper()
	p := newParty(t, file)
	plan, output := p.plan(t), &command{}
	f := &Founder{Plan: plan, Machine: plan.Machines[0], Dir: p.dir(), Out: output, Err: output, Now: func() time.Time { return noon }}
	must.OK(t, f.prepare(t.Context()))
	c, err := f.openCoordinator()
	must.OK(t, err)
	invited, err := c.invitations.update(plan, c.root, noon)
	must.OK(t, err)
	return c, invited
}

func TestARunningCoordinatorRefusesAnExpiredToken(t *testing.T) {
	file := studyFile(t)
	c, invited := idleCoordinator(t, file)
	r := c.registrar()
	r.Now = func() time.Time { return noon.Add(tokenLife) }
	serve(t, c, r)
	newParty(t, file).enroll(t, invited[0].token).mustRefuse(t, cli.NotAuthorised, "expired unused")
}

func TestOtherKeysCannotUseAToken(t *testing.T) {
	s := startStudy(t)
	thief := newParty(t, s.b.file).enroll(t, s.tokens["b.example"]).expect(t, waitingFor)
	s.b.enroll(t, s.tokens["b.example"]).mustRefuse(t, cli.NotAuthorised, "with other keys", "deletes founding/b.example")

	must.OK(t, os.Remove(filepath.Join(s.a.dir(), InvitationsDir, "b.example")))
	s.tokens["b.example"] = s.restart(t)["b.example"]
	thief.mustRefuse(t, cli.NotAuthorised, "does not know this token")
	s.finish(t)
}

// The dangling link stands for a file that the operator deletes while the folder is read.
func TestADeletedInvitationIsNoError(t *testing.T) {
	testkit.NeedLinux(t, "a symbolic link")
	dir := t.TempDir()
	must.OK(t, os.Symlink("deleted", filepath.Join(dir, "b.example")))
	all, err := invitations(dir).list()
	must.OK(t, err)
	must.Equal(t, len(all), 0)
}

func TestTheRegistrarRefusesWhatAMachineMayNotSend(t *testing.T) {
	c, invited := idleCoordinator(t, studyFile(t))
	serve(t, c, c.registrar())
	keys, err := provision.GenerateKeys(filepath.Join(testkit.PrivateDir(t), "keys"), invited[0].token.Identity)
	must.OK(t, err)
	officers := map[string]config.Hex{"dpo-b": config.Hex(keys.Cosign.Public())}
	digest := c.Plan.digest()
	for _, tt := range []struct {
		name string
		join wire.JoinRequest
		want string
	}{
		{"another machine's node", wire.JoinRequest{Node: "querier/res", WardDigest: digest, OfficerKeys: officers}, wire.CodeNotAllowed},
		{"the coordinator's node", wire.JoinRequest{Node: "operator/op-a", WardDigest: digest, OfficerKeys: officers}, wire.CodeNotAllowed},
		{"no file", wire.JoinRequest{Node: "server/s1"}, wire.CodePhase},
		{"no officer's key", wire.JoinRequest{Node: "server/s1", WardDigest: digest}, wire.CodeMalformed},
		{"no cosign key", wire.JoinRequest{Node: "verifier/v1", WardDigest: digest, OfficerKeys: officers}, wire.CodeMalformed},
		{"a complete request", wire.JoinRequest{Node: "server/s1", WardDigest: digest, OfficerKeys: officers}, wire.CodeUnavailable},
	} {
		role, id, _ := strings.Cut(tt.join.Node, "/")
		request, err := pki.Request(pki.Identity{Cluster: "study.example", Role: role, ID: id}, keys.TLS)
		must.OK(t, err)
		_, err = wire.Enrol(t.Context(), invited[0].token, request, keys.Record.Public(), &tt.join, fsm.Version, c.Now)
		if got := wire.Code(err); got != tt.want {
			t.Errorf("%s: got %v, want the code %s", tt.name, err, tt.want)
		}
	}

	otherTLS, err := pki.NewTLSKey() // a thief knows the public record key
	must.OK(t, err)
	request, err := pki.Request(pki.Identity{Cluster: "study.example", Role: "server", ID: "s1"}, otherTLS)
	must.OK(t, err)
	_, err = wire.Enrol(t.Context(), invited[0].token, request, keys.Record.Public(), &wire.JoinRequest{Node: "server/s1", WardDigest: digest, OfficerKeys: officers}, fsm.Version, c.Now)
	must.Equal(t, wire.Code(err), wire.CodeNotAllowed)
}

func TestACopyThatDiffersLeavesTheTokenUnused(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	other := newParty(t, edited(t, s.b.file, "officers: 2}", "officers: 1}"))
	other.enroll(t, s.tokens["b.example"]).mustRefuse(t, cli.Usage, "differs from the coordinator's")
	s.b.file = "# A comment and the defaults are no difference.\nproofs: auto\n" + s.b.file
	s.finish(t)
}

func TestAnEditedFileLeavesOutAMachineThatNeverComes(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	waiting := s.b.enroll(t, s.tokens["b.example"]).expect(t, waitingFor)
	keys := secretsOf(t, s.b.home)
	s.a.file = edited(t, s.a.file, "{id: res}", "{id: res, host: a.example}")
	must.Equal(t, machinesIn(s.restart(t)), []string{"b.example"})
	waiting.mustRefuse(t, cli.Usage, "differs from the coordinator's")
	s.res.enroll(t, s.tokens["res"]).mustRefuse(t, cli.NotAuthorised, "does not know this token")

	s.b.file = s.a.file
	agree(t, s.b.enroll(t, s.tokens["b.example"]), s.coordinator)
	must.Equal(t, secretsOf(t, s.b.home), keys)
}

func TestAnObjectionAfterGenesisNeedsNewFolders(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	b, res := s.b.enroll(t, s.tokens["b.example"]), s.res.enroll(t, s.tokens["res"])
	for _, c := range []*command{b, res, s.coordinator} {
		must.Is(t, c.expect(t, "Type yes").interrupt(), context.Canceled)
	}
	s.a.file = edited(t, s.a.file, "min_cohort: 3", "min_cohort: 2")
	s.a.up(t).mustRefuse(t, cli.Usage, "GENESIS is signed", "begins again with a new --dir")

	second := &study{a: newParty(t, s.a.file), b: newParty(t, s.a.file), res: newParty(t, s.a.file)}
	second.coordinator = second.a.up(t)
	second.tokens = second.coordinator.tokens(t)
	second.finish(t)
}

func TestUpDoesNotCoordinateInTheFolderOfAnotherMachine(t *testing.T) {
	s := startStudy(t)
	must.Is(t, s.b.enroll(t, s.tokens["b.example"]).expect(t, waitingFor).interrupt(), context.Canceled)
	s.b.up(t).mustRefuse(t, cli.Usage, "has not finished enrolling")
}

func TestEnrolTriesItsListenersBeforeItMakesKeys(t *testing.T) {
	s := startStudy(t)
	address := s.coordinator.Plan.Ward.Verifiers[0].Raft
	taken, err := net.Listen("tcp", address)
	must.OK(t, err)
	defer taken.Close()
	s.b.enroll(t, s.tokens["b.example"]).mustRefuse(t, cli.Usage, "cannot listen on "+address)
	must.Equal(t, len(secretsOf(t, s.b.home)), 0)
}

func TestAGatewayDatesItsOwnFilesByGenesis(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	const patients = "patients: [b1, b2, b3]"
	s.b.file = edited(t, s.b.file, patients, patients+`, patches: [
  {id: f1, patient: b1, source: {kind: wfdb, file: plain.txt}},
  {id: f2, patient: b2, source: {kind: rr, file: dated.csv}},
  {id: f3, patient: b3, source: {kind: rr, file: other.txt, start: 2026-11-20T12:10:00Z}}]`)
	s.b.now = noon.Add(3 * time.Hour)
	s.b.enroll(t, s.tokens["b.example"]).mustRefuse(t, cli.Usage, "3 recordings cannot be used")

	testkit.Write(t, filepath.Join(s.b.home, "plain.txt"), "rr_ms\n"+strings.Repeat("780\n800\n820\n", 175)) // seven minutes
	testkit.Write(t, filepath.Join(s.b.home, "other.txt"), "rr_ms\n"+strings.Repeat("820\n800\n780\n", 175))
	dated := "time,rr_ms\n"
	for i := range 150 {
		dated += time.Date(2019, 3, 4, 5, 0, 0, 0, time.UTC).Add(time.Duration(i)*800*time.Millisecond).Format(time.RFC3339Nano) + ",800\n"
	}
	testkit.Write(t, filepath.Join(s.b.home, "dated.csv"), dated)
	b := s.b.enroll(t, s.tokens["b.example"])
	agree(t, b, s.res.enroll(t, s.tokens["res"]), s.coordinator)

	n, err := config.ReadNode(filepath.Join(s.b.dir(), nodeconfig.ClusterDir, "gw-b", provision.NodeFile))
	must.OK(t, err)
	var starts []string
	for _, p := range n.Patches {
		starts = append(starts, p.Source.Start.Format(time.DateTime))
	}
	must.Equal(t, starts, []string{"2026-11-20 12:00:00", "2026-11-20 12:05:00", "2026-11-20 12:10:00"}) // GENESIS is at 12:20
	must.Equal(t, n.Patches[0].Source.File, filepath.Join(s.b.home, "plain.txt"))
	must.Contains(t, b.said(), "b3: the recording runs from 2026-11-20T12:10:00Z")
	must.Equal(t, strings.Count(b.said(), "the printed queries cover only"), 1)
}

func TestOnlyAMachineWithAVerifierOrServerRefusesAnOldGenesis(t *testing.T) {
	level.SkipIfQuick(t)
	s := startStudy(t)
	for _, c := range []*command{s.b.enroll(t, s.tokens["b.example"]), s.res.enroll(t, s.tokens["res"])} {
		must.Is(t, c.expect(t, "Type yes").interrupt(), context.Canceled)
	}
	s.b.now = noon.Add(30 * 24 * time.Hour)
	s.res.now = s.b.now
	s.b.enroll(t, s.tokens["b.example"]).mustRefuse(t, cli.VerificationFailed, "six days old", "check this machine's clock", "statnet token create")
	must.OK(t, s.res.enroll(t, s.tokens["res"]).answer(t, "yes"))
}

func TestACorrectedFileLeavesNoFalseKey(t *testing.T) {
	level.SkipIfQuick(t)
	file := studyFile(t)
	wrong := edited(t, edited(t, file, "{id: dpo-b, host: b.example}", "{id: dpo-b}"), "{id: res}", "{id: res, host: a.example}")
	s := &study{a: newParty(t, wrong), b: newParty(t, file), res: newParty(t, file)}
	s.coordinator = s.a.up(t).expect(t, waitingFor)
	must.Equal(t, len(secretsOf(t, s.a.home)), 7)
	s.a.file = file
	s.tokens = s.restart(t)
	s.finish(t)
	for name, want := range map[string]bool{"officers/dpo-a.key": true, "ca/root.key": true, "officers/dpo-b.key": false, "res": false} {
		must.Equal(t, exists(filepath.Join(s.a.dir(), nodeconfig.ClusterDir, name)), want)
	}
}

func TestOnlyALoneGatewayWithFilesIsAStudys(t *testing.T) {
	level.SkipIfQuick(t)
	const files = ", patches: [{id: f1, patient: b1, source: {kind: rr, file: plain.txt, start: 2019-03-14T09:00:00Z}}]"
	for patches, isStudy := range map[string]bool{files: true, "": false, ", patches: [{id: f1, patient: b1, source: {kind: synth, live: true}}]": false} {
		file := edited(t, studyFile(t), "gw-b, host: b.example, patients: [b1, b2, b3]", "gw-b, host: c.example, patients: [b1, b2, b3]"+patches)
		file = edited(t, file, "min_cohort: 3, grain: 5m, purpose: clinical", "min_cohort: 10, purpose: research")
		a, b, res, lone := newParty(t, file), newParty(t, file), newParty(t, file), newParty(t, file)
		testkit.Write(t, filepath.Join(lone.home, "plain.txt"), "rr_ms\n"+strings.Repeat("780\n800\n820\n", 175))
		coordinator := a.up(t)
		tokens := coordinator.tokens(t)
		agree(t, b.enroll(t, tokens["b.example"]), res.enroll(t, tokens["res"]), lone.enroll(t, tokens["c.example"]), coordinator)
		must.Equal(t, nodeconfig.IsResearchGateway(lone.dir()), isStudy)
		must.ContainsIf(t, string(testkit.Read(t, filepath.Join(lone.dir(), provision.NodeFile))), "2019-03-14", isStudy)
	}
}
