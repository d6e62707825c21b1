package ble

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

var stamp = Stamp{Boot: 1_000_000_007, Unix: 1_790_000_000_000_000_001}

// oneOfEach are valid frames, one a kind and a few at their limits.
func oneOfEach() []Frame {
	addr := Address{0xc0, 1, 2, 3, 4, 5}
	return []Frame{
		{Kind: KindHello, Version: Version, Adapter: 1, Address: addr, Patches: 3},
		{Kind: KindHeartbeat, At: Stamp{Boot: 5}, Queued: 7, Dropped: 1 << 40},
		{Kind: KindData, Patch: 2, Stream: StreamHeartRate, At: stamp, Value: []byte{1}},
		{Kind: KindData, At: stamp, Value: bytes.Repeat([]byte{9}, MaxValue)},
		{Kind: KindUp, Patch: 1, At: stamp, MTU: 232, Battery: BatteryUnknown, Text: "Polar/H10/5.0"},
		{Kind: KindDown, Patch: 1, At: stamp, Cause: CauseMTU, Text: strings.Repeat("é", MaxText/2)},
		{Kind: KindOverflow, Patch: 65535, At: stamp, Lost: 12},
		{Kind: KindSeen, At: Stamp{Boot: 5}, Address: addr, Random: true, RSSI: -71, Text: "Polar H10", Services: []UUID{Short(0x180d), {1, 2}}},
		{Kind: KindSeen, Address: addr},
		{Kind: KindExit, Cause: CauseWedged, Text: "no answer"},
	}
}

func TestFramesSurviveARoundTrip(t *testing.T) {
	var stream []byte
	for _, f := range oneOfEach() {
		var err error
		stream, err = f.Append(stream)
		must.OK(t, err)
	}
	r := NewReader(bytes.NewReader(stream))
	for _, want := range oneOfEach() {
		got, err := r.Next()
		must.OK(t, err)
		must.Equal(t, got, want)
	}
	if _, err := r.Next(); err != io.EOF {
		t.Errorf("Next at the end = %v, want EOF", err)
	}
}

func TestFramesOutsideTheirLimitsAreRefused(t *testing.T) {
	long := func(n int) string { return strings.Repeat("x", n) }
	for name, f := range map[string]Frame{
		"no kind":                  {},
		"kind 9":                   {Kind: 9},
		"hello of another version": {Kind: KindHello, Version: 2},
		"no value":                 {Kind: KindData, At: stamp},
		"value of 513":             {Kind: KindData, At: stamp, Value: make([]byte, MaxValue+1)},
		"stream 3":                 {Kind: KindData, Stream: 3, At: stamp, Value: []byte{1}},
		"battery of 101 %":         {Kind: KindUp, At: stamp, Battery: 101},
		"long text":                {Kind: KindDown, At: stamp, Cause: CauseStalled, Text: long(MaxText + 1)},
		"text not UTF-8":           {Kind: KindDown, At: stamp, Cause: CauseStalled, Text: "\xff"},
		"down for an exit's cause": {Kind: KindDown, At: stamp, Cause: CauseWedged},
		"exit for a down's cause":  {Kind: KindExit, Cause: CauseStalled},
		"cause 10":                 {Kind: KindDown, At: stamp, Cause: 10},
		"clock before 1970":        {Kind: KindOverflow, At: Stamp{Unix: -1}},
		"clock that would wrap":    {Kind: KindOverflow, At: Stamp{Boot: 1 << 62}},
		"long name":                {Kind: KindSeen, Text: long(MaxName + 1)},
		"too many services":        {Kind: KindSeen, Services: make([]UUID, MaxUUIDs+1)},
	} {
		if b, err := f.Append([]byte{7}); !errors.Is(err, ErrFrame) || len(b) != 1 {
			t.Errorf("%s: Append = %d bytes, %v, want ErrFrame", name, len(b), err)
		}
	}
}

func TestStreamsAreRefusedInside(t *testing.T) {
	good, err := oneOfEach()[1].Append(nil)
	must.OK(t, err)
	for name, tt := range map[string]struct {
		bytes []byte
		want  error
	}{
		"length 1":       {[]byte{1, 0, 0, 0, 1}, ErrFrame},
		"length 1025":    {append([]byte{1, 4, 0, 0}, make([]byte, 1025)...), ErrFrame},
		"length of 4 GB": {[]byte{255, 255, 255, 255}, ErrFrame},
		"trailing byte":  {append([]byte{good[0] + 1, 0, 0, 0}, append(good[4:len(good):len(good)], 0)...), ErrFrame},
		"cut in a frame": {good[:len(good)-1], io.ErrUnexpectedEOF},
		"cut in length":  {good[:3], io.ErrUnexpectedEOF},
		"only a length":  {good[:4], io.ErrUnexpectedEOF},
	} {
		if _, err := NewReader(bytes.NewReader(tt.bytes)).Next(); !errors.Is(err, tt.want) {
			t.Errorf("%s: Next = %v, want %v", name, err, tt.want)
		}
	}
}

// TestFramesOfNoLength: a frame is never empty.
func TestFramesOfNoLength(t *testing.T) {
	for _, b := range [][]byte{nil, {}, {byte(KindHeartbeat)}, make([]byte, MaxRest+1)} {
		if f, err := ParseFrame(b); !errors.Is(err, ErrFrame) {
			t.Errorf("ParseFrame of %d bytes = %+v, %v, want ErrFrame", len(b), f, err)
		}
	}
}

func FuzzFrame(f *testing.F) {
	for _, frame := range oneOfEach() {
		b, _ := frame.Append(nil)
		f.Add(b[4:])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		frame, err := ParseFrame(b)
		if err != nil {
			if !errors.Is(err, ErrFrame) {
				t.Errorf("refused with %v, want ErrFrame", err)
			}
			return
		}
		again, err := frame.Append(nil)
		if err != nil || !bytes.Equal(again[4:], b) {
			t.Errorf("%x is written again as %x, %v", b, again, err)
		}
	})
}

func TestOrdersSurviveARoundTrip(t *testing.T) {
	control := Short(0x2bf1)
	want := Order{Version: Version, Mode: ModeStream, Adapter: FirstAdapter, Patches: []OrderPatch{{
		Index: 3, Address: Address{0xc0, 1, 2, 3, 4, 5}, Random: true, MTU: 232, StallMS: 2000, FramesPerMin: 107,
		Subscriptions: []Subscription{{Char: Short(0x2a37), Stream: StreamECG}, {Char: BatteryLevel, Stream: StreamBattery, Optional: true}},
		Control:       &control, Reply: "indicate", Start: []Write{{Value: Bytes{2, 0}, Expect: Bytes{0xf0}}}, Stop: []Write{{Value: Bytes{3, 0}}},
	}}}
	var b bytes.Buffer
	_, err := want.WriteTo(&b)
	must.OK(t, err)
	b.WriteString("behind")
	got, err := ReadOrder(&b)
	must.OK(t, err)
	must.Equal(t, got, want)
	if b.String() != "behind" {
		t.Errorf("ReadOrder left %q, want what stood behind the order", b.String())
	}
}

func FuzzOrder(f *testing.F) {
	f.Add([]byte(`{"version":1,"mode":"scan","adapter":""}`))
	f.Add([]byte(`{"version":1,"mode":"stream","adapter":"hci0","patches":[{"index":0,"address":"c0:01:02:03:04:05","random":true,"mtu":23,
		"subscriptions":[{"char":"2a37","stream":1}],"stall_ms":5000,"frames_per_min":120}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		o, err := parseOrder(b)
		if err != nil {
			return
		}
		var out bytes.Buffer
		if _, err := o.WriteTo(&out); err != nil {
			t.Fatalf("accepted, but not written: %v", err)
		}
		again, err := ReadOrder(&out)
		must.OK(t, err)
		must.Equal(t, again, o)
	})
}

// TestOrdersAreRefused at the value next to the last one that is taken.
func TestOrdersAreRefused(t *testing.T) {
	control := Short(0x2bf1)
	patch := func(change func(*OrderPatch)) func(*Order) {
		return func(o *Order) { change(&o.Patches[0]) }
	}
	starts := func(w ...Write) func(*Order) {
		return patch(func(p *OrderPatch) { p.Control, p.Reply, p.Start = &control, "none", w })
	}
	other := func(index uint16, last byte) func(*Order) {
		return func(o *Order) {
			p := o.Patches[0]
			p.Index, p.Address[5] = index, last
			o.Patches = append(o.Patches, p)
		}
	}
	many := func(n int) func(*Order) {
		return func(o *Order) {
			for i := 1; i < n; i++ {
				other(uint16(i), byte(i))(o)
			}
		}
	}
	write := Write{Value: Bytes{1}}
	for name, tt := range map[string]struct{ good, bad func(*Order) }{
		"version":          {func(*Order) {}, func(o *Order) { o.Version++ }},
		"mode":             {func(o *Order) { o.Mode, o.Patches = ModeScan, nil }, func(o *Order) { o.Mode = "" }},
		"nobody":           {func(*Order) {}, func(o *Order) { o.Patches = nil }},
		"somebody to scan": {func(*Order) {}, func(o *Order) { o.Mode = ModeScan }},
		"patches":          {many(MaxPatches), many(MaxPatches + 1)},
		"adapter":          {func(o *Order) { o.Adapter = "hci255" }, func(o *Order) { o.Adapter = "hci256" }},
		"first adapter":    {func(o *Order) { o.Adapter = FirstAdapter }, func(o *Order) { o.Adapter = "0" }},
		"adapter address":  {func(o *Order) { o.Adapter = "00:00:5E:00:53:10" }, func(o *Order) { o.Adapter = "00:00:5E:00:53" }},
		"an index twice":   {other(1, 1), other(0, 1)},
		"an address twice": {other(1, 1), other(1, 0)},
		"random address":   {patch(func(p *OrderPatch) { p.Random, p.Address[0] = false, 0x40 }), patch(func(p *OrderPatch) { p.Address[0] = 0x40 })},
		"least mtu":        {patch(func(p *OrderPatch) { p.MTU = 23 }), patch(func(p *OrderPatch) { p.MTU = 22 })},
		"largest mtu":      {patch(func(p *OrderPatch) { p.MTU = 515 }), patch(func(p *OrderPatch) { p.MTU = 516 })},
		"no subscription":  {func(*Order) {}, patch(func(p *OrderPatch) { p.Subscriptions = nil })},
		"subscriptions":    {patch(func(p *OrderPatch) { p.Subscriptions = make([]Subscription, 4) }), patch(func(p *OrderPatch) { p.Subscriptions = make([]Subscription, 5) })},
		"stream":           {patch(func(p *OrderPatch) { p.Subscriptions[0].Stream = 2 }), patch(func(p *OrderPatch) { p.Subscriptions[0].Stream = 3 })},
		"least stall":      {patch(func(p *OrderPatch) { p.StallMS = 100 }), patch(func(p *OrderPatch) { p.StallMS = 99 })},
		"longest stall":    {patch(func(p *OrderPatch) { p.StallMS = 60_000 }), patch(func(p *OrderPatch) { p.StallMS = 60_001 })},
		"least delay":      {patch(func(p *OrderPatch) { p.DelayMS = 0 }), patch(func(p *OrderPatch) { p.DelayMS = -1 })},
		"longest delay":    {patch(func(p *OrderPatch) { p.DelayMS = 600_000 }), patch(func(p *OrderPatch) { p.DelayMS = 600_001 })},
		"fewest frames":    {patch(func(p *OrderPatch) { p.FramesPerMin = 1 }), patch(func(p *OrderPatch) { p.FramesPerMin = 0 })},
		"most frames":      {patch(func(p *OrderPatch) { p.FramesPerMin = 60_000 }), patch(func(p *OrderPatch) { p.FramesPerMin = 60_001 })},
		"no control":       {starts(write), patch(func(p *OrderPatch) { p.Start = []Write{write} })},
		"nothing to stop":  {starts(write), patch(func(p *OrderPatch) { p.Stop = []Write{write} })},
		"reply":            {starts(), patch(func(p *OrderPatch) { p.Control, p.Reply = &control, "perhaps" })},
		"steps":            {starts(slices.Repeat([]Write{write}, MaxSteps)...), starts(slices.Repeat([]Write{write}, MaxSteps+1)...)},
		"an empty write":   {starts(write), starts(Write{})},
		"a long write":     {starts(Write{Value: make(Bytes, MaxValue)}), starts(Write{Value: make(Bytes, MaxValue+1)})},
		"a long reply":     {starts(Write{Value: Bytes{1}, Expect: make(Bytes, MaxValue)}), starts(Write{Value: Bytes{1}, Expect: make(Bytes, MaxValue+1)})},
	} {
		order := func(change func(*Order)) Order {
			o := Order{Version: Version, Mode: ModeStream, Patches: []OrderPatch{{Address: Address{0xc0}, Random: true, MTU: 30, StallMS: 2000, FramesPerMin: 100, Subscriptions: make([]Subscription, 1)}}}
			change(&o)
			return o
		}
		if err := order(tt.good).Validate(); err != nil {
			t.Errorf("%s: Validate = %v, want nil", name, err)
		}
		var out bytes.Buffer
		if _, err := order(tt.bad).WriteTo(&out); !errors.Is(err, ErrOrder) || out.Len() != 0 {
			t.Errorf("%s: WriteTo = %v and %d bytes, want ErrOrder and none", name, err, out.Len())
		}
	}
}

// TestWhatIsNoOrder: bytes on a child's standard input.
func TestWhatIsNoOrder(t *testing.T) {
	const scan = `{"version":1,"mode":"scan","adapter":"hci0"}`
	framed := func(text string) string { return string(le.AppendUint32(nil, uint32(len(text)))) + text }
	for name, tt := range map[string]struct {
		in   string
		want error // nil for an order
	}{
		"an order":        {framed(scan), nil},
		"the longest one": {framed(scan + strings.Repeat(" ", MaxOrder-len(scan))), nil},
		"a longer one":    {framed(scan + strings.Repeat(" ", MaxOrder+1-len(scan))), ErrOrder},
		"nothing":         {"", io.EOF},
		"half a length":   {"\x05\x00", io.ErrUnexpectedEOF},
		"half an order":   {framed(scan)[:20], io.ErrUnexpectedEOF},
		"no JSON":         {framed("scan"), ErrOrder},
		"an unknown key":  {framed(`{"version":1,"mode":"scan","adapter":"hci0","speed":1}`), ErrOrder},
		"two orders":      {framed(scan + scan), ErrOrder},
		"a wrong one":     {framed(`{"version":1,"mode":"stream","adapter":"hci0"}`), ErrOrder},
	} {
		if _, err := ReadOrder(strings.NewReader(tt.in)); !errors.Is(err, tt.want) || tt.want == nil && err != nil {
			t.Errorf("%s: ReadOrder = %v, want %v", name, err, tt.want)
		}
	}
}

func TestDrops(t *testing.T) {
	r := bytes.NewReader(append(Drop{Patch: 0x102, Sleep: true}.Append(Drop{Patch: 3}.Append(nil)), 3, 0, 0, 1))
	for _, want := range []Drop{{3, false}, {0x102, true}} {
		if got, err := ReadMessage(r); err != nil || got.Drop != want {
			t.Errorf("ReadMessage = %v, %v, want %v", got, err, want)
		}
	}
	for _, want := range []error{ErrOrder, io.ErrUnexpectedEOF, io.EOF} {
		if _, err := ReadMessage(r); !errors.Is(err, want) {
			t.Errorf("ReadMessage = %v, want %v", err, want)
		}
	}
}

func TestNames(t *testing.T) {
	for _, tt := range []struct {
		got  interface{ String() string }
		want string
	}{
		{KindHello, "hello"}, {KindExit, "exit"}, {FrameKind(0), "kind 0"}, {FrameKind(9), "kind 9"},
		{CauseDisconnected, "disconnected"}, {CauseConfiguration, "bad configuration"}, {CausePairing, "pairing demanded"}, {Cause(10), "cause 10"},
		{BatteryLevel, "2a19"}, {UUID{1}, "01000000-0000-0000-0000-000000000000"},
	} {
		if got := tt.got.String(); got != tt.want {
			t.Errorf("%#v is called %q, want %q", tt.got, got, tt.want)
		}
	}
}

func TestBattery(t *testing.T) {
	for value, want := range map[string]int{"\x00": 0, "\x64": 100, "\x65": -1, "": -1, "\x01\x01": -1} {
		if got, err := DecodeBattery([]byte(value)); (err == nil) != (want >= 0) || err == nil && int(got) != want {
			t.Errorf("battery %q = %d, %v, want %d", value, got, err, want)
		}
	}
}
