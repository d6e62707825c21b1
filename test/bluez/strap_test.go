//go:build e2e && linux

package bluez

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"
)

// The straps' ECG has the frames of a Polar H10 and a constant RR interval.
const (
	rateHz          = 130
	samplesPerFrame = 73
	samplesPerBeat  = 104
	rr              = samplesPerBeat * time.Second / rateHz // 800 ms

	characteristic = "org.bluez.GattCharacteristic1"
	polarSuffix    = "-02e7-f387-1cad-8acd2d8df0c8"
)

// model is how a strap differs from others.
type model struct {
	private bool // it advertises a resolvable private address
	legacy  bool // it lacks Secure Connections
	open    bool // it starts its ECG on a link that is not encrypted
}

// strap turns one adapter of bluetoothd into a chest strap. It supplies only the values: ATT, SMP
// and advertising are those of BlueZ and the kernel.
type strap struct {
	*controller
	model
	objects map[dbus.ObjectPath]map[string]map[string]dbus.Variant
	bus     *dbus.Conn
	stop    func()

	startedOn atomic.Int64 // the number of the connection that has started the ECG; 0 for none
	frames    atomic.Int64 // sent so far
	muted     atomic.Bool  // it drops its frames and keeps its link
}

// newStrap plugs in an adapter whose address ends in the given byte, and starts a strap on it.
func (m *machine) newStrap(t *testing.T, last byte, kind model) *strap {
	t.Helper()
	s := &strap{controller: m.air.plug(t, last), model: kind}
	s.start(t, systemBus)
	m.owner.Cleanup(func() { s.stop() })
	return s
}

// start switches the strap on. A private strap draws a new address each time.
func (s *strap) start(t *testing.T, bus string) {
	t.Helper()
	var err error
	s.bus, err = dbus.Connect(bus)
	check(t, err)
	s.objects = map[dbus.ObjectPath]map[string]map[string]dbus.Variant{}
	s.stop = s.addServices(t)
	await(t, s.name()+" is set up as a strap", s.setUpAdapter)
	s.register(t)
	await(t, s.name()+" advertises", func() (err error) {
		s.air.locked(func() { err = unless(s.advertising || len(s.links) > 0, "its controller is idle") })
		return err
	})
}

func (s *strap) adapter() dbus.BusObject {
	return s.bus.Object("org.bluez", dbus.ObjectPath("/org/bluez/"+s.name()))
}

// These are commands for [manage].
const setPowered, setSecureConnections, setPrivacy = 0x05, 0x2d, 0x2f

// setUpAdapter applies settings that bluetoothd can apply only to all its adapters at once.
func (s *strap) setUpAdapter() error {
	if _, err := s.adapter().GetProperty("org.bluez.Adapter1.Address"); err != nil {
		return err
	}
	on := map[bool]byte{true: 1}
	identityKey := slices.Repeat(s.public[1:2], 16)
	return errors.Join(
		manage(s.index, setPowered, 0),
		manage(s.index, setSecureConnections, on[!s.legacy]),
		manage(s.index, setPrivacy, append([]byte{on[s.private]}, identityKey...)...),
		manage(s.index, setPowered, 1))
}

// manage runs one command of the kernel's Bluetooth management interface.
func manage(index, opcode uint16, parameters ...byte) error {
	fd, err := unix.Socket(unix.AF_BLUETOOTH, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.BTPROTO_HCI)
	if err != nil {
		return err
	}
	socket := os.NewFile(uintptr(fd), "management socket")
	defer socket.Close()
	if err := unix.Bind(fd, &unix.SockaddrHCI{Dev: 0xffff, Channel: unix.HCI_CHANNEL_CONTROL}); err != nil {
		return err
	}
	_, err = socket.Write(slices.Concat(le16(opcode), le16(index), le16(uint16(len(parameters))), parameters))
	for reply := make([]byte, 1024); err == nil; {
		if _, err = socket.Read(reply); u16(reply) <= 2 && u16(reply[6:]) == opcode { // Command Complete or Command Status
			return unless(reply[8] == success, "management command %#x returned status %#x", opcode, reply[8])
		}
	}
	return err
}

// addServices exports the attributes and starts the heart. The returned function stops the strap.
func (s *strap) addServices(t *testing.T) (stop func()) {
	add := s.addService(t, "180a")
	add("2a29", "read", "BlueZ", nil)
	add("2a24", "read", "strap", nil)
	add("2a26", "read", "1.0", nil)
	s.addService(t, "180f")("2a19", "read notify", "\x5a", nil)

	add = s.addService(t, "fb005c80"+polarSuffix)
	flags := "read indicate write encrypt-write"
	if s.open {
		flags = "read indicate write"
	}
	bus := s.bus
	var control dbus.ObjectPath
	control = add("fb005c81"+polarSuffix, flags, "\x0f\x05", func(request []byte) {
		notify(bus, control, []byte{0xf0, request[0], 0, 0, 0})
		if s.startedOn.Store(0); request[0] == 2 {
			s.startedOn.Store(s.currentConnection())
		}
	})
	data := add("fb005c82"+polarSuffix, "notify", "", nil)

	const frameTime = samplesPerFrame * time.Second / rateHz
	began, next := time.Now(), int64(0)
	// The clock starts again with the strap. A gateway would drop frames that repeat earlier timestamps exactly.
	origin := time.Hour + time.Duration(began.Nanosecond())
	stopHeart := repeat(frameTime, func() {
		for ; next < int64((time.Since(began)+frameTime/2)/frameTime); next++ {
			if n := s.startedOn.Load(); n != 0 && n == s.currentConnection() && !s.muted.Load() {
				notify(bus, data, ecgFrame(origin, next*samplesPerFrame))
				s.frames.Add(1)
			}
		}
	})
	return func() { stopHeart(); bus.Close() }
}

// currentConnection returns the number of the strap's connection, or 0 if it has none.
func (s *strap) currentConnection() (n int64) {
	s.air.locked(func() {
		for handle := range s.links {
			n = int64(handle)
		}
	})
	return n
}

// ecgFrame returns the frame that begins with the given sample. origin is the strap's time at
// sample 0. Each beat has an R and a T wave.
func ecgFrame(origin time.Duration, first int64) []byte {
	last := origin + time.Duration(first+samplesPerFrame-1)*time.Second/rateHz
	frame := append(binary.LittleEndian.AppendUint64([]byte{0}, uint64(last)), 0)
	for n := first; n < first+samplesPerFrame; n++ {
		x := float64(n % samplesPerBeat)
		microvolts := int32(1200*math.Exp(-(x-30)*(x-30)/4) + 200*math.Exp(-(x-62)*(x-62)/60))
		frame = append(frame, byte(microvolts), byte(microvolts>>8), byte(microvolts>>16))
	}
	return frame
}

// notify changes a value. bluetoothd tracks the subscribers.
func notify(bus *dbus.Conn, path dbus.ObjectPath, value []byte) {
	bus.Emit(path, "org.freedesktop.DBus.Properties.PropertiesChanged", characteristic, variants(map[string]any{"Value": value}), []string{})
}

// addService returns a function that adds a characteristic to a new service.
func (s *strap) addService(t *testing.T, uuid string) func(uuid, flags, value string, written func([]byte)) dbus.ObjectPath {
	service := s.addObject("/strap", "org.bluez.GattService1", map[string]any{"UUID": uuid, "Primary": true})
	return func(uuid, flags, value string, written func([]byte)) dbus.ObjectPath {
		path := s.addObject(service, characteristic, map[string]any{"UUID": uuid, "Service": service, "Flags": strings.Fields(flags)})
		accept := func() *dbus.Error { return nil }
		check(t, s.bus.ExportMethodTable(map[string]any{
			"StartNotify": accept, "StopNotify": accept, "Confirm": accept,
			"ReadValue": func(map[string]dbus.Variant) ([]byte, *dbus.Error) { return []byte(value), nil },
			"WriteValue": func(b []byte, _ map[string]dbus.Variant) *dbus.Error {
				time.AfterFunc(20*time.Millisecond, func() { written(b) }) // a strap acknowledges first
				return nil
			},
		}, path, characteristic))
		return path
	}
}

func (s *strap) addObject(parent dbus.ObjectPath, kind string, properties map[string]any) dbus.ObjectPath {
	path := dbus.ObjectPath(fmt.Sprintf("%s/o%02d", parent, len(s.objects)))
	s.objects[path] = map[string]map[string]dbus.Variant{kind: variants(properties)}
	return path
}

func variants(properties map[string]any) map[string]dbus.Variant {
	out := map[string]dbus.Variant{}
	for name, value := range properties {
		out[name] = dbus.MakeVariant(value)
	}
	return out
}

func (s *strap) advertisedName() string { return fmt.Sprintf("Polar H10 %08X", s.public[1]) }

// register hands the attributes, the advertisement and an agent to bluetoothd. The agent accepts
// every pairing. It serves the gateway's adapter as well, like the agent of a careless desktop.
func (s *strap) register(t *testing.T) {
	t.Helper()
	objects := s.objects
	advertisement := variants(map[string]any{"Type": "peripheral", "ServiceUUIDs": []string{"180d"}, "LocalName": s.advertisedName(), "Discoverable": true})
	agents, noOptions := s.bus.Object("org.bluez", "/org/bluez"), map[string]dbus.Variant{}
	check(t, errors.Join(
		s.bus.ExportMethodTable(map[string]any{"GetManagedObjects": func() (map[dbus.ObjectPath]map[string]map[string]dbus.Variant, *dbus.Error) {
			return objects, nil
		}}, "/strap", "org.freedesktop.DBus.ObjectManager"),
		s.bus.ExportMethodTable(map[string]any{"GetAll": func(string) (map[string]dbus.Variant, *dbus.Error) {
			return advertisement, nil
		}}, "/advertisement", "org.freedesktop.DBus.Properties"),
		s.bus.ExportMethodTable(map[string]any{"RequestAuthorization": func(dbus.ObjectPath) *dbus.Error { return nil }}, "/agent", "org.bluez.Agent1"),
		agents.Call("org.bluez.AgentManager1.RegisterAgent", 0, dbus.ObjectPath("/agent"), "NoInputNoOutput").Err,
		s.adapter().SetProperty("org.bluez.Adapter1.Pairable", dbus.MakeVariant(true)),
		s.adapter().Call("org.bluez.GattManager1.RegisterApplication", 0, dbus.ObjectPath("/strap"), noOptions).Err))
	// After the quick power cycle of a restart, Debian 13's kernel may reject advertisements, as it does for an adapter that is off.
	await(t, s.name()+" accepts the advertisement", func() error {
		err := s.adapter().Call("org.bluez.LEAdvertisingManager1.RegisterAdvertisement", 0, dbus.ObjectPath("/advertisement"), noOptions).Err
		if err != nil {
			powered, _ := s.adapter().GetProperty("org.bluez.Adapter1.Powered")
			t.Logf("%s, powered %v: %v", s.name(), powered, err)
			return errors.Join(err, manage(s.index, setPowered, 1))
		}
		return nil
	})
}

// advertisedAddress returns the address under which a scan shows the strap.
func (s *strap) advertisedAddress() (a string) {
	s.air.locked(func() { a = s.own(s.advParameters[5]).String() })
	return a
}

// remove switches the strap off and unplugs its adapter. Its keys stay on the disk.
func (s *strap) remove(t *testing.T) {
	t.Helper()
	s.unplug()
	await(t, "bluetoothd has released "+s.name(), func() error {
		_, err := s.adapter().GetProperty("org.bluez.Adapter1.Address")
		return unless(err != nil, "it still lists the adapter")
	})
	s.stop()
}

// removeBond makes bluetoothd forget the key that an adapter shares with a peer.
func (c *controller) removeBond(t *testing.T, peer *controller) {
	t.Helper()
	adapter := "/org/bluez/" + c.name()
	device := adapter + "/dev_" + strings.ToUpper(strings.ReplaceAll(peer.public.String(), ":", "_"))
	shell(t, "busctl call org.bluez "+adapter+" org.bluez.Adapter1 RemoveDevice o "+device)
}

// keyDirectory is where bluetoothd keeps an adapter's bonds.
func (c *controller) keyDirectory() string {
	return "/var/lib/bluetooth/" + strings.ToUpper(c.public.String())
}
