//go:build e2e && linux

package up

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"statnet/ecg/screen"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// hospitalHosts gives the hosts of deploy/study.yaml addresses in the test's network namespace.
var hospitalHosts = strings.NewReplacer("a.example", "10.77.0.1", "b.example", "10.77.0.2", "c.example", "10.77.0.3")

var (
	tokenPattern       = regexp.MustCompile(`statnet1-[\w-]+`)
	fingerprintPattern = regexp.MustCompile(`fingerprint +(\S+)`)
	passphrasePattern  = regexp.MustCompile(`(?m)^passphrase: (\S+)$`)
	remedyPattern      = regexp.MustCompile(`If this disk dies, get (\S+) from .*, and run: (.*)`)
	queryPattern       = regexp.MustCompile(`statnet query .*`)
)

// party is one machine of a founding. It has a folder of its own, and runs one command at a time.
type party struct {
	t       *testing.T
	dir     string
	network string // the process whose network namespace it has

	keyboard io.Writer
	screen   *testkit.Log
	process  *os.Process
	ended    chan struct{}
	err      error // of the command, once it has ended
}

// newParty returns a machine at 10.77.0.host on the bridge hub, with a copy of deploy/study.yaml that has no proofs.
func newParty(t *testing.T, host int) *party {
	keeper := exec.CommandContext(t.Context(), "cat")
	keeper.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	_, err := keeper.StdinPipe()
	must.OK(t, errors.Join(err, keeper.Start()))
	t.Cleanup(func() { _ = keeper.Wait() })
	p := &party{t: t, dir: testkit.PrivateDir(t), network: strconv.Itoa(keeper.Process.Pid)}
	must.OK(t, exec.CommandContext(t.Context(), "sh", "-ec", `ip link add to$1 type veth peer name eth0 netns $2; ip link set to$1 master hub up
		nsenter -t $2 -n sh -ec "ip link set lo up; ip address add 10.77.0.$1/24 dev eth0; ip link set eth0 up"`, "sh", strconv.Itoa(host), p.network).Run())
	study := hospitalHosts.Replace(string(testkit.Read(t, "../../deploy/study.yaml")))
	testkit.Write(t, filepath.Join(p.dir, "study.yaml"), strings.Replace(study, "proofs: auto", "proofs: manual", 1))
	return p
}

func (p *party) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), "nsenter", append([]string{"-t", p.network, "-n", harness.Binary}, strings.Fields(line)[1:]...)...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "HOME="+p.dir)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGINT) }, testkit.Patience
	return cmd
}

// start begins a command, which the end of the test interrupts.
func (p *party) start(line string) {
	cmd, ended := p.command(line), make(chan struct{})
	keyboard, err := cmd.StdinPipe()
	must.OK(p.t, err)
	p.keyboard, p.screen, p.ended = keyboard, new(testkit.Log), ended
	cmd.Stdout, cmd.Stderr = p.screen, p.screen
	must.OK(p.t, cmd.Start())
	p.process = cmd.Process
	go func() {
		p.err = cmd.Wait()
		close(ended)
	}()
	p.t.Cleanup(func() { <-ended })
}

func (p *party) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// shows waits until the command has printed the lines of text, as [lesson.shownIn] compares them.
func (p *party) shows(text string) {
	p.t.Helper()
	isShown := func() bool { return lesson{output: text}.shownIn(p.screen.String()) }
	defer func() {
		if !isShown() {
			p.t.Fatalf("the command prints\n%s\nwant\n%s", p.screen, text)
		}
	}()
	testkit.Eventually(p.t, text, func() bool { return isShown() || p.hasEnded() })
}

// succeeds waits until the command has ended with exit code 0.
func (p *party) succeeds() {
	p.t.Helper()
	testkit.Eventually(p.t, "the command ends", p.hasEnded)
	if p.err != nil {
		p.t.Fatalf("%v\n%s", p.err, p.screen)
	}
}

// tokenOf returns the token that the command has printed for the machine of a node.
func (p *party) tokenOf(node string) string {
	return tokenPattern.FindString(regexp.MustCompile(`(?m)^[^:\n]*\b` + node + `\b.*statnet1-.*`).FindString(p.screen.String()))
}

// filesWith returns the content of the machine's files that contain text, by their paths.
func (p *party) filesWith(text string) map[string]string {
	found := map[string]string{}
	must.OK(p.t, filepath.WalkDir(p.dir, func(path string, entry fs.DirEntry, err error) error {
		var data []byte
		if err == nil && entry.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a temporary file of a running command
			return nil
		}
		if bytes.Contains(data, []byte(text)) {
			found[path] = string(data)
		}
		return err
	}))
	return found
}

// record writes about a quarter of an hour of a patient's RR intervals, and returns the SDNN that `ecg hrv` finds in them.
func (p *party) record(patient string, random *rand.Rand) float64 {
	list, mean := []string{"rr_ms"}, 650+300*random.Float64()
	for range 1200 {
		list = append(list, fmt.Sprintf("%.0f", mean+40*random.NormFloat64()))
	}
	must.OK(p.t, os.MkdirAll(filepath.Join(p.dir, "recordings"), 0o700))
	file := testkit.Write(p.t, filepath.Join(p.dir, "recordings", patient+".txt"), strings.Join(list, "\n")+"\n")
	out, _ := harness.Succeeds(p.t, "ecg", "hrv", file, "--output", "json")
	return *harness.Decode[struct{ Statistics screen.Derived }](p.t, out).Statistics.SDNN
}

// outputsOfFounding returns the two blocks of output in the manual's section on founding.
func outputsOfFounding(t *testing.T) (tokens, question string) {
	_, section, _ := strings.Cut(string(testkit.Read(t, "../../docs/cluster.md")), "\n## Found a cluster\n")
	section, _, _ = strings.Cut(section, "\n#")
	parts := strings.Split(hospitalHosts.Replace(section), "```\n")
	must.Equal(t, len(parts), 5)
	return parts[1], parts[3]
}

// TestThreeHospitalsFoundAStudy founds deploy/study.yaml without proofs, and compares the output with
// docs/cluster.md. The printed query must give the SDNN of `ecg hrv`, also after a hospital and then the coordinator
// have lost their disks. No private key may be on two machines, and no passphrase on any.
func TestThreeHospitalsFoundAStudy(t *testing.T) {
	t.Parallel()
	testkit.NeedProgram(t, "ip")
	testkit.NeedProgram(t, "nsenter")
	if !testkit.Inside(t, syscall.CLONE_NEWNET) {
		return
	}
	must.OK(t, exec.CommandContext(t.Context(), "sh", "-ec", "ip link add hub type bridge; ip link set hub up").Run())
	a, b, c, researcher := newParty(t, 1), newParty(t, 2), newParty(t, 3), newParty(t, 4)
	wantTenths, random := int64(0), rand.New(rand.NewPCG(1, 2))
	for i, hospital := range []*party{a, b, c} {
		for n := 1; n <= 4; n++ {
			wantTenths += int64(10 * hospital.record(fmt.Sprintf("%c%d", 'a'+i, n), random))
		}
	}

	tokens, question := outputsOfFounding(t)
	a.start("statnet up -f study.yaml --dir study")
	a.shows(tokens)
	b.start("statnet enroll -f study.yaml --dir study " + a.tokenOf("s2"))
	c.start("statnet enroll -f study.yaml --dir study " + a.tokenOf("s3"))
	researcher.start("statnet enroll -f study.yaml --dir res " + a.tokenOf("res")) // root needs --dir
	all := []*party{a, b, c, researcher}
	for _, p := range all {
		p.shows(question)
		must.Equal(t, fingerprintPattern.FindString(p.screen.String()), fingerprintPattern.FindString(a.screen.String()))
		must.Equal(t, p.filesWith("\nrole: "), map[string]string{}) // no node can start without its node.yaml
	}
	for _, p := range all {
		_, err := io.WriteString(p.keyboard, "yes\n")
		must.OK(t, err)
	}
	for _, p := range all[1:] {
		p.succeeds()
	}
	a.shows("If this disk dies, …")
	papers := map[*party]string{a: a.screen.String(), c: c.screen.String()}

	for _, p := range []*party{b, c} {
		p.shows("statnet up --dir study")
		p.start("statnet up --dir study")
	}
	for _, p := range []*party{a, b, c} {
		p.shows("ready:")
	}
	researcher.shows("statnet query --stat patients --cohort af --config res/node.yaml")
	checkSums := func() {
		got := researcher.result(queryPattern.FindString(researcher.screen.String()))
		must.Equal(t, got.Gateways.Included, 3)
		must.Equal(t, got.Partial, nil)
		must.Equal(t, got.Sum(t, "analysable_patients"), 12)
		must.Equal(t, got.Sum(t, "sum_patient_sdnn"), wantTenths)
	}
	checkSums()
	spare := newParty(t, 5)
	spare.restore(papers[c], filepath.Join(a.dir, "study/operator/data"))
	spare.shows("error: --restore: verifier/v3 still runs at 10.77.0.3:…")
	for _, lost := range []struct {
		party  *party
		holder string
	}{{c, filepath.Join(a.dir, "study/operator/data")}, {a, filepath.Join(b.dir, "study/cluster/v2/data")}} {
		b.output("statnet status --config study/operator/node.yaml") // every machine is protected
		lost.party.loseDiskAndRestore(papers[lost.party], lost.holder)
		checkSums()
	}
	for _, p := range all {
		for _, paper := range papers {
			must.Equal(t, p.filesWith(passphrasePattern.FindStringSubmatch(paper)[1]), map[string]string{})
		}
	}
	// A verifier has three keys, any other node two, and an officer one. The coordinator also has the root's and five issuers'.
	checkPrivateKeys(t, map[*party]int{a: 16, b: 10, c: 10, researcher: 2})
}

// loseDiskAndRestore empties the machine's folder, with its recordings, and follows the paper of its founding. The
// machine's file is in the data folder holder.
func (p *party) loseDiskAndRestore(paper, holder string) {
	must.OK(p.t, p.process.Signal(syscall.SIGINT))
	testkit.Eventually(p.t, "up ends", p.hasEnded)
	must.OK(p.t, errors.Join(os.RemoveAll(p.dir), os.Mkdir(p.dir, 0o700)))
	p.restore(paper, holder)
	p.shows("ready:")
}

// restore starts the command on a machine's paper, and types its passphrase.
func (p *party) restore(paper, holder string) {
	remedy := remedyPattern.FindStringSubmatch(paper)
	testkit.Write(p.t, filepath.Join(p.dir, filepath.Base(remedy[1])), string(testkit.Read(p.t, filepath.Join(holder, remedy[1]))))
	p.start(remedy[2])
	_, err := io.WriteString(p.keyboard, passphrasePattern.FindStringSubmatch(paper)[1]+"\n")
	must.OK(p.t, err)
}

// result repeats a query while it is refused, as it is until the gateways have imported their files.
func (p *party) result(query string) harness.Answer {
	return harness.Parse(p.t, p.output(query+" --output json"))
}

// output repeats a command until it succeeds.
func (p *party) output(line string) string {
	var out []byte
	harness.NewCluster(p.t, p.dir, harness.Binary).WaitFor(func() (err error) {
		var errs bytes.Buffer
		cmd := p.command(line)
		cmd.Stderr = &errs
		if out, err = cmd.Output(); err != nil {
			return fmt.Errorf("%s: %w\n%s%s", line, err, out, &errs)
		}
		return nil
	})
	return string(out)
}

// checkPrivateKeys requires that each machine has the wanted number of private keys, and shares none.
func checkPrivateKeys(t *testing.T, want map[*party]int) {
	owners := map[string]*party{}
	for p, count := range want {
		own := map[string]bool{}
		for path, key := range p.filesWith("PRIVATE KEY") {
			if owner := owners[key]; owner != nil && owner != p {
				t.Errorf("%s is also in %s", path, owner.dir)
			}
			owners[key], own[key] = p, true
		}
		if len(own) != count {
			t.Errorf("%s has %d private keys, want %d", p.dir, len(own), count)
		}
	}
}
