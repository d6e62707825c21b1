//go:build linux

package radio

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux/hci"
	"github.com/go-ble/ble/linux/hci/cmd"
	"github.com/go-ble/ble/linux/hci/socket"

	"statnet/ecg/ble"
	"statnet/test/must"
	"statnet/test/testkit"
)

func packet(s string) []byte {
	b, _ := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	return b
}

// chip is a controller with patches in range. It reports a connection before it has
// answered the command that asks for it.
type chip struct {
	d    *rawDialer[*memConn]
	gone chan bool

	mu       sync.Mutex
	inRange  []byte // the last address bytes of patches that advertise
	status   int    // of connections; negative: they never complete
	mute     bool   // commands get no answer
	scanning bool
	created  []cmd.LECreateConnection
}

func newChip(t *testing.T, inRange ...byte) *chip {
	c := &chip{d: newRawDialer[*memConn](), gone: make(chan bool), inRange: inRange}
	c.d.hci = c
	go c.d.run()
	t.Cleanup(func() { close(c.gone) })
	return c
}

func (c *chip) Done() <-chan bool { return c.gone }

func (c *chip) Send(command hci.Command, _ hci.CommandRP) error {
	if c.mute {
		<-c.gone
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch command := command.(type) {
	case *cmd.LESetScanEnable:
		c.scanning = command.LEScanEnable == 1
		for _, last := range c.inRange {
			c.advertise(last)
		}
	case *cmd.LECreateConnection:
		if c.created = append(c.created, *command); c.scanning {
			return hci.ErrDisallowed
		}
		if c.status >= 0 {
			c.complete(byte(c.status))
		}
	case *cmd.LECreateConnectionCancel:
		c.complete(byte(hci.ErrConnID))
	}
	return nil
}

func (c *chip) advertise(last byte) {
	if c.scanning {
		c.d.tap.inspect(slices.Concat(packet("043e0c 02 01 00 01"), []byte{last}, packet("04030201c0 00 c4")))
	}
}

func (c *chip) complete(status byte) {
	if c.d.tap.inspect(slices.Concat(packet("043e13 01"), []byte{status}, make([]byte, 17))) {
		conn, _ := memPair()
		c.d.conns <- conn
	}
}

func (c *chip) dial(ctx context.Context, last byte) error {
	client, err := c.d.Dial(ctx, peerAddress(ble.Address{0xc0, 1, 2, 3, 4, last}, true))
	if err == nil {
		client.Conn().Close()
	}
	return err
}

// TestPresentPatchIsConnectedAtOnce, again and again, while eight absent ones are waited for; and
// one of these as soon as it advertises.
func TestPresentPatchIsConnectedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, returned := newChip(t, 100), make(chan error, 8)
		for last := range byte(8) {
			go func() { returned <- c.dial(t.Context(), last) }()
		}
		for range 2 {
			time.Sleep(time.Hour + time.Second)
			began := time.Now()
			if err := c.dial(t.Context(), 100); err != nil || time.Since(began) != 0 {
				t.Errorf("got %v after %v, want a connection at once", err, time.Since(began))
			}
		}
		synctest.Wait()
		c.mu.Lock()
		c.advertise(3)
		c.mu.Unlock()
		if synctest.Wait(); len(returned) != 1 || <-returned != nil || len(c.created) != 3 {
			t.Fatalf("got %d attempts to connect, want 3 and the returned patch connected", len(c.created))
		}
		// 30 to 50 ms between two events, and 4 s without one end a link.
		want := cmd.LECreateConnection{LEScanInterval: 0x60, LEScanWindow: 0x30, PeerAddressType: 1, PeerAddress: [6]byte{3, 4, 3, 2, 1, 0xc0},
			ConnIntervalMin: 30 * 4 / 5, ConnIntervalMax: 50 * 4 / 5, SupervisionTimeout: 1000}
		if got := c.created[2]; got != want {
			t.Errorf("got parameters %+v, want %+v", got, want)
		}
	})
}

// TestFailedConnectionIsReported, and only a silent controller counts as hanging.
func TestFailedConnectionIsReported(t *testing.T) {
	for _, tt := range []struct {
		name  string
		spoil func(*chip)
		took  time.Duration
		want  string
	}{
		{"not established", func(c *chip) { c.status = 0x3e }, 0, hci.ErrEstablished.Error()},
		{"never completes", func(c *chip) { c.status = -1 }, connectTimeout, "it advertises, but did not connect within 4s"},
		{"absent", func(c *chip) { c.inRange = nil }, time.Hour + time.Second, context.DeadlineExceeded.Error()},
		{"the controller is silent", func(c *chip) { c.mute = true }, commandTimeout, "set up the scan: no answer within 2s"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newChip(t, 1)
			tt.spoil(c)
			for range 2 {
				began := time.Now()
				err := c.dial(testkit.Within(t, time.Hour+time.Second), 1)
				if err == nil || err.Error() != tt.want || time.Since(began) != tt.took || errors.Is(err, errTimeout) != c.mute {
					t.Errorf("%s: got %v after %v, want %q after %v", tt.name, err, time.Since(began), tt.want, tt.took)
				}
			}
		})
	}
}

type recordedSocket struct {
	io.ReadCloser
	bytes.Buffer
}

func (s *recordedSocket) Read([]byte) (int, error) { return 0, io.EOF }

func TestTapRepairsOnlyTheRefusalToPair(t *testing.T) {
	for in, want := range map[string]string{
		"02 4000 0600 0600 0600 0505": "02 4000 0600 0200 0600 0505",
		"02 4000 0600 0900 0400 1201": "02 4000 0600 0900 0400 1201", // the first fragment of an ATT request
		"02 4010 0600 0900 0600 0505": "02 4010 0600 0900 0600 0505", // a later one that looks like a refusal
	} {
		s := &recordedSocket{}
		if _, err := (&tap{ReadWriteCloser: s}).Write(packet(in)); err != nil || !bytes.Equal(s.Bytes(), packet(want)) {
			t.Errorf("%s: got %x, %v, want %s", in, s.Bytes(), err, want)
		}
	}
}

// TestSecurityRequestBelongsToItsConnection, not to another or a later one with its handle.
func TestSecurityRequestBelongsToItsConnection(t *testing.T) {
	tap := newTap(nil)
	connect := func(handle string) *atomic.Bool {
		tap.inspect(append(packet("043e13 01 00"+handle), make([]byte, 15)...))
		return tap.newest()
	}
	first, other := connect("4000"), connect("4100")
	tap.inspect(packet("02 4020 0600 0200 0600 0b09"))
	if later := connect("4000"); !first.Load() || other.Load() || later.Load() {
		t.Errorf("got %t, %t, %t, want only the first connection marked", first.Load(), other.Load(), later.Load())
	}
}

func TestEarlyEndAfterASecurityRequestIsBlamedOnPairing(t *testing.T) {
	for _, tt := range []struct {
		asked    bool
		streamed time.Duration
		cause    ble.Cause
		text     string
		want     ble.Cause
	}{
		{true, 0, ble.CauseDisconnected, "HCI reason 05", ble.CausePairing},
		{true, 30 * time.Second, ble.CauseDisconnected, "HCI reason 13", ble.CausePairing},
		{true, 0, ble.CauseStart, "no reply", ble.CausePairing},
		{true, 0, ble.CauseStalled, "no data", ble.CausePairing},
		{true, refusalWindow, ble.CauseDisconnected, "HCI reason 13", ble.CauseDisconnected},
		{true, 0, ble.CauseDisconnected, "HCI reason 08", ble.CauseDisconnected},
		{true, 0, ble.CauseStop, "the gateway stops", ble.CauseStop},
		{false, 0, ble.CauseDisconnected, "HCI reason 05", ble.CauseDisconnected},
	} {
		client := &rawClient{newPeripheral(), new(atomic.Bool)}
		client.askedToPair.Store(tt.asked)
		l := newLink(connectorOf(t, &library{}), client)
		l.lastAt.Store(int64(tt.streamed))
		cause, text := l.blamePairing(tt.cause, tt.text)
		if text = sanitise(text); cause != tt.want || !strings.Contains(text, tt.text) || strings.Contains(text, "statnet patch pair c0:01:02:03:04:05") != (cause == ble.CausePairing) {
			t.Errorf("%+v: got %v, %q", tt, cause, text)
		}
	}
}

func TestEveryRefusalForSecurityNamesTheCommand(t *testing.T) {
	for _, refusal := range []goble.ATTError{goble.ErrAuthentication, goble.ErrAuthorization, goble.ErrInsuffEnc, goble.ErrInsuffEncrKeySize} {
		for _, request := range []string{"mtu", "discover", "subscribe", "write"} {
			p := newPeripheral()
			p.fail[request] = refusal
			if cause, text := newLink(connectorOf(t, &library{}), p).setUp(t.Context()); cause != ble.CausePairing || !strings.Contains(text, "statnet patch pair") {
				t.Errorf("%s refused with %v: got %v, %q", request, refusal, cause, text)
			}
		}
	}
}

func TestLibraryHasThePrivateFields(t *testing.T) {
	conns := make(chan *hci.Conn)
	h, err := hci.NewHCI(deliverConnections(conns)) // opens nothing
	must.OK(t, err)
	_, errSocket := privateField[io.ReadWriteCloser](h, "skt")
	_, errMutex := privateField[sync.Mutex](&socket.Socket{}, "rmu")
	if err := errors.Join(errSocket, errMutex); err != nil {
		t.Error(err)
	}
	if _, err := privateField[int](h, "skt"); err == nil {
		t.Error("a field of another type was accepted")
	}
}

// FuzzTap checks that no packet makes the tap panic or changes the number of bytes written.
func FuzzTap(f *testing.F) {
	for _, s := range []string{"043e0c020100010504030201c000c4", "043e0c020100010504030201c0ffc4", "043e1301004000", "0240200600020006000b09", "04"} {
		f.Add(packet(s))
	}
	f.Fuzz(func(t *testing.T, p []byte) {
		tap := newTap(func(target) {})
		tap.ReadWriteCloser = &recordedSocket{}
		tap.inspect(p)
		if n, _ := tap.Write(p); n != len(p) {
			t.Errorf("wrote %d bytes of %d", n, len(p))
		}
	})
}
