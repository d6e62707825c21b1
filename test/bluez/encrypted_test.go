//go:build e2e && linux

package bluez

import (
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const first, second patch = 1, 2

// strapGateway is a gateway with two straps. The first has a private address, the second a public one.
type strapGateway struct {
	*machine
	private, public *strap
	epochEnd        time.Time // the first strap is left alone until then, and the query ends there
}

// TestEncryptedLink follows two straps from their pairing to a query result. Each step builds on
// the previous one.
func TestEncryptedLink(t *testing.T) {
	w := &strapGateway{machine: newMachine(t)}
	w.installBuild(t)
	w.startBluetooth(t)
	w.private, w.public = w.newStrap(t, 0x11, model{private: true}), w.newStrap(t, 0x12, model{})
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"scan and pair", func(t *testing.T) { w.scanAndPair(t, w.private) }},
		{"stream after Secure Connections pairing", w.stream},
		{"gateway without capabilities", w.startGateway},
		{"recording continues during scan and pair", w.pairBesideGateway},
		{"impostor that has no key", func(t *testing.T) { w.impersonate(t, false) }},
		{"impostor that ignores the request to encrypt", func(t *testing.T) { w.impersonate(t, true) }},
		{"no loss until the epoch ends", w.finishEpoch},
		{"strap returns with another private address", w.leaveAndReturn},
		{"bonds survive a restart", w.restart},
		{"strap has lost its key", w.loseStrapKey},
		{"gateway has lost its key", w.loseGatewayKey},
		{"query", w.query},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

// scanAndPair finds a strap by its name and pairs with the address that the scan shows.
func (m *machine) scanAndPair(t *testing.T, s *strap) {
	t.Helper()
	type device struct {
		Address, Name string
		Profiles      []string
	}
	found := statnet[[]device](t, "patch", "scan", "--time", "4s")
	i := slices.IndexFunc(found, func(d device) bool { return d.Name == s.advertisedName() })
	check(t, unless(i >= 0 && found[i].Address == s.advertisedAddress() && slices.Index(found[i].Profiles, "polar-pmd") == 0,
		"the scan found %+v, want %s at %s with the profile polar-pmd", found, s.advertisedName(), s.advertisedAddress()))
	check(t, unless(s.private == (found[i].Address != s.public.String()), "the patch advertises %s, want a private address: %t", found[i].Address, s.private))
	m.pair(t, s)
}

// pair checks that the command prints the strap's identity address and leaves the adapter closed.
func (m *machine) pair(t *testing.T, s *strap, flags ...string) {
	t.Helper()
	address := s.advertisedAddress()
	got := statnet[map[string]any](t, append([]string{"patch", "pair", address}, flags...)...)
	check(t, unless(got["address"] == s.public.String(), "patch pair printed %v, want the identity address %s", got, s.public))
	check(t, m.adapterIs("Pairable", false))
	check(t, unless(m.hasKey(s), "bluetoothd has stored no key for %s", s.public))
	t.Logf("patch pair %s: %v", address, got)
}

// hasKey reports whether the gateway's adapter has a long-term key for the strap on its disk.
func (m *machine) hasKey(s *strap) bool {
	info, _ := os.ReadFile(m.adapter.keyDirectory() + "/" + strings.ToUpper(s.public.String()) + "/info")
	return strings.Contains(string(info), "LongTermKey]")
}

// testPatch runs patch test and checks that the ECG arrives at the strap's rate, without loss.
func testPatch(t *testing.T, s *strap, encrypted bool, flags ...string) (frames int) {
	t.Helper()
	got := statnet[struct {
		Encrypted bool
		Frames    int
		Lost      int     `json:"frames_lost"`
		Rate      float64 `json:"rate_hz"`
		HeartRate float64 `json:"heart_rate"`
	}](t, append([]string{"patch", "test", "--address", s.public.String(), "--profile", "polar-pmd", "--time", "10s"}, flags...)...)
	check(t, unless(got.Encrypted == encrypted && got.Frames >= 17 && got.Lost == 0 && math.Abs(got.Rate-rateHz) < 0.1 && math.Abs(got.HeartRate-75) < 1,
		"patch test reports %+v, want encrypted %t, 17 frames or more, none lost, %d Hz and 75 beats a minute", got, encrypted, rateHz))
	t.Logf("patch test: %+v", got)
	return got.Frames
}

// stream checks the ECG and, in btmon's capture, the packets that preceded it.
func (w *strapGateway) stream(t *testing.T) {
	frames := testPatch(t, w.private, true)
	rest := shell(t, "btmon --no-pager --color never --read "+w.captureFile())
	check(t, os.WriteFile("/out/pairing.txt", []byte(rest), 0o644))
	notification := regexp.MustCompile(`ATT: Handle (Multiple )?Value Notification`)
	for _, pattern := range []string{
		`SMP: Pairing Request`, `Authentication requirement: Bonding, [\w ]+, SC`,
		`SMP: Pairing Response`, `Authentication requirement: Bonding, [\w ]+, SC`, `Max encryption key size: 16`,
		`SMP: Pairing Public Key`, `SMP: Pairing DHKey Check`,
		`HCI Event: Encryption Change`, `Encryption: Enabled with AES-CCM`, `SMP: Identity Information`,
		`LE Connection Complete`, `HCI Event: Encryption Change`, `Encryption: Enabled with AES-CCM`, // patch test uses the bond
	} {
		at := regexp.MustCompile(pattern).FindStringIndex(rest)
		check(t, unless(at != nil, "pairing.txt lacks %q at its place", pattern))
		check(t, unless(!notification.MatchString(rest[:at[0]]), "the capture has a notification before %q", pattern))
		t.Log("btmon:", rest[at[0]:at[1]])
		rest = rest[at[1]:]
	}
	n := len(notification.FindAllString(rest, -1))
	check(t, unless(n >= frames, "the capture has %d notifications after the encryption, want %d or more", n, frames))
	t.Logf("btmon: %d times %s", n, notification.FindString(rest))
}

func (w *strapGateway) startGateway(t *testing.T) {
	installGateway(t, first.entry(w.private, ", paired: true"), second.entry(w.public, ", paired: true"))
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t)
	w.epochEnd = time.Now().Add(30 * time.Second).Truncate(5 * time.Minute).Add(5 * time.Minute)
	wantNoCapabilities(t)
	shell(t, "systemctl is-active bluetooth")
}

func needsPairing(s linkStatus) bool { return !s.Up && strings.Contains(s.State, "pair it again") }

// pairBesideGateway pairs the second strap, which node.yaml already lists, while the first records.
// Then it removes that strap and assigns it again.
func (w *strapGateway) pairBesideGateway(t *testing.T) {
	second.awaitStatus(t, "needs pairing", needsPairing)
	processes := gatewayProcesses()
	w.scanAndPair(t, w.public)
	second.awaitEncryptedBeats(t)
	shell(t, "statnet patch remove "+second.patient())
	got := statnet[map[string]any](t, "patch", "assign", second.patient(), w.public.public.String())
	check(t, unless(got["patch"] == second.id() && got["paired"] == true && got["state"] == "connected", "patch assign printed %v, want a paired and connected %s", got, second.id()))
	second.awaitEncryptedBeats(t)
	first.awaitBeats(t).wantNoLoss(t)
	check(t, unless(slices.Equal(gatewayProcesses(), processes), "the gateway's processes were %v and are %v", processes, gatewayProcesses()))
}

// impersonate replaces the second strap with one that has its address but not its key, and that
// sends ECG to anybody. Then the real strap returns.
func (w *strapGateway) impersonate(t *testing.T, ignoresEncryption bool) {
	w.public.remove(t)
	keys := w.public.keyDirectory()
	check(t, os.Rename(keys, keys+".real"))
	second.awaitStatus(t, "is disconnected", func(s linkStatus) bool { return !s.Up })

	from := time.Now()
	impostor := &strap{controller: w.air.plug(t, w.public.public[1]), open: true}
	w.air.locked(func() { impostor.ignoresEncryption = ignoresEncryption })
	impostor.start(t, systemBus)
	wantRefused(t, second, impostor, from)

	impostor.remove(t)
	check(t, os.RemoveAll(keys))
	check(t, os.Rename(keys+".real", keys))
	w.public = w.newStrap(t, w.public.public[1], model{})
	second.awaitEncryptedBeats(t)
}

// wantRefused waits until the gateway has connected to the strap and has given up, and checks
// that it stored nothing. A gateway that accepts the strap ends the wait by receiving its ECG.
func wantRefused(t *testing.T, p patch, s *strap, from time.Time) {
	t.Helper()
	sent := s.frames.Load()
	await(t, "the gateway has tried the patch", func() (err error) {
		s.air.locked(func() {
			err = unless(s.connections > len(s.links) || s.frames.Load() > sent+30, "it has made %d connections, of which %d are open", s.connections, len(s.links))
		})
		return err
	})
	first.awaitBeats(t) // the gateway has written to its store since then
	p.stored(t).wantNothingSince(t, from)
	check(t, unless(s.frames.Load() == sent, "the gateway has started the ECG of a patch without the key"))
	status := p.awaitStatus(t, "needs pairing", needsPairing)
	t.Logf("the gateway connected, stored no sample, and reports %q", status.State)
}

func (w *strapGateway) finishEpoch(t *testing.T) {
	time.Sleep(time.Until(w.epochEnd)) // the guest's clock skips idle time
	first.awaitBeats(t).wantNoLoss(t)
}

func (w *strapGateway) leaveAndReturn(t *testing.T) {
	before := w.private.advertisedAddress()
	w.private.setOutOfRange(true)
	first.awaitStatus(t, "is disconnected", func(s linkStatus) bool { return !s.Up })
	second.awaitBeats(t)
	w.private.stop()
	w.private.start(t, systemBus)
	after := w.private.advertisedAddress()
	check(t, unless(after != before && after != w.private.public.String(), "the patch advertises %s after %s, want a new private address", after, before))
	w.private.setOutOfRange(false)
	gaps := first.awaitEncryptedBeats(t).gaps
	check(t, unless(len(gaps) == 1, "the recording has the gaps %+v, want one", gaps))
	t.Logf("the patch left as %s and returned as %s", before, after)
}

// restart removes the adapter, so that the kernel forgets all keys, and starts everything in the
// order of a boot.
func (w *strapGateway) restart(t *testing.T) {
	w.private.stop()
	w.public.stop()
	shell(t, "systemctl stop bluetooth statnet-gateway")
	w.replugAdapter(t)
	w.startBluetooth(t)
	w.private.start(t, systemBus)
	w.public.start(t, systemBus)
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t)
	second.awaitEncryptedBeats(t)
}

func (m *machine) replugAdapter(t *testing.T) {
	t.Helper()
	m.unplugAdapter(t)
	m.adapter = m.air.plug(t, m.adapter.public[1])
}

func (m *machine) unplugAdapter(t *testing.T) {
	t.Helper()
	m.adapter.unplug()
	await(t, "the kernel has removed the adapter", func() error {
		_, err := os.Stat("/sys/class/bluetooth/" + m.adapter.name())
		return unless(os.IsNotExist(err), "it still lists %s", m.adapter.name())
	})
}

// loseStrapKey resets the second strap to its factory settings. The gateway keeps a stale bond.
func (w *strapGateway) loseStrapKey(t *testing.T) {
	w.public.remove(t)
	check(t, os.RemoveAll(w.public.keyDirectory()))
	second.awaitStatus(t, "is disconnected", func(s linkStatus) bool { return !s.Up })
	from := time.Now()
	w.public = w.newStrap(t, w.public.public[1], model{})
	wantRefused(t, second, w.public, from)
	w.pair(t, w.public)
	second.awaitEncryptedBeats(t)
}

// loseGatewayKey deletes the gateway's bond. The gateway must not pair again by itself, although
// the strap is willing and an agent would agree.
func (w *strapGateway) loseGatewayKey(t *testing.T) {
	w.adapter.removeBond(t, w.public.controller)
	w.public.removeBond(t, w.adapter) // BlueZ refuses a second pairing while it has a key
	status := second.awaitStatus(t, "needs pairing", needsPairing)
	from := time.Now()
	first.awaitBeats(t)
	first.awaitBeats(t)
	second.stored(t).wantNothingSince(t, from)
	check(t, unless(!w.hasKey(w.public), "the gateway has paired again by itself"))
	t.Logf("the gateway reports %q", status.State)
	w.pair(t, w.public)
	second.awaitEncryptedBeats(t)
}
