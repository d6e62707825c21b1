package radio

import (
	"context"
	"time"

	"statnet/lab/radio/ctl"
	"statnet/lab/radio/patch"
	"statnet/roles/node/clock"
)

// Fault names a failure that the radio can inject.
type Fault string

// The faults. The first group happens once at Config.At, to the victim unless
// said otherwise.
const (
	None        Fault = "none"
	Kill        Fault = "kill"        // link lost, reason 08
	Unplug      Fault = "unplug"      // the adapter, with all its links
	Unsolicited Fault = "unsolicited" // ATT response without a request
	ShortACL    Fault = "shortacl"    // ACL packet of two bytes
	Signal      Fault = "signal"      // truncated signalling command
	EmptyATT    Fault = "emptyatt"    // ATT PDU without bytes
	ShortNotify Fault = "shortnotify" // notification of two bytes
	Drop        Fault = "drop"        // one frame is lost at the patch
	Flooding    Fault = "flood"       // eight times the rate, from then on
	Stall       Fault = "stall"       // connected and silent, from then on
	Rubbish     Fault = "rubbish"     // random values, from then on
	Repeat      Fault = "repeat"      // link lost; frames are sent again after the reconnection

	ConnFail Fault = "connfail" // from the start every connection fails with 3e
	Cycle    Fault = "cycle"    // 20 link losses, one patch after the other
	Crash    Fault = "crash"    // every connection of the victim ends in shortacl

	WrongStart       Fault = "wrongstart" // the victim is a Polar H10 that refuses to start
	SmallMTU         Fault = "mtu23"
	NoCharacteristic Fault = "nochar"
	Pairing          Fault = "pairing"  // the victim refuses commands until it is paired
	Security         Fault = "security" // it sends a Security Request, and leaves without pairing
	Slow             Fault = "slow"     // it is a Polar H10 that takes half a second for each request
	Late             Fault = "late"     // its first data come 30 s after the start command
)

// cycles is how many links Cycle kills.
const cycles = 20

// Faults lists all of them.
func Faults() []Fault {
	return []Fault{None, Kill, Unplug, Unsolicited, ShortACL, Signal, EmptyATT, ShortNotify, Drop, Flooding, Stall, Rubbish, Repeat,
		ConnFail, Cycle, Crash, WrongStart, SmallMTU, NoCharacteristic, Pairing, Security, Slow, Late}
}

// crashers holds malformed L2CAP packets that crash go-ble.
var crashers = map[Fault][]byte{
	ShortACL:    {0x01, 0x00},
	Signal:      {0x02, 0x00, 0x05, 0x00, 0x12, 0x01},
	EmptyATT:    {0x00, 0x00, 0x04, 0x00},
	ShortNotify: {0x02, 0x00, 0x04, 0x00, 0x1b, 0x03},
	Unsolicited: {0x02, 0x00, 0x04, 0x00, 0x0b, 0x55},
}

// apply injects a one-off fault.
func (r *Radio) apply(f Fault) {
	victim := r.Patches[r.Config.Victim]
	switch f {
	case Kill, Repeat:
		r.kill(r.Config.Victim)
	case Unplug:
		r.Air.Unplug()
	case Drop:
		victim.Lose(1)
	case Flooding:
		victim.Set(patch.Flood)
	case Stall:
		victim.Set(patch.Silent)
	case Rubbish:
		victim.Set(patch.Rubbish)
	default:
		if b, ok := crashers[f]; ok {
			r.inject(r.Config.Victim, b)
		}
	}
}

func (r *Radio) kill(i int) {
	if l := r.Air.Link(AddressOf(i)); l != nil {
		l.Kill(ctl.ReasonTimeout)
	}
}

func (r *Radio) inject(i int, b []byte) {
	if l := r.Air.Link(AddressOf(i)); l != nil {
		_ = l.Inject(b)
	}
}

// crashEvery ends each connection of the victim 50 ms after it began.
func (r *Radio) crashEvery(ctx context.Context) {
	var last *ctl.Link
	for ctx.Err() == nil {
		clock.Sleep(ctx, 50*time.Millisecond)
		l := r.Air.Link(AddressOf(r.Config.Victim))
		if l != nil && l == last {
			_ = l.Inject(crashers[ShortACL])
		}
		last = l
	}
}
