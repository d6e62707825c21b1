package ctl

import (
	"encoding/hex"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/test/must"
)

// pipe is the host's end of a socket: whole packets both ways.
type pipe struct {
	toCtl, toHost chan []byte
	closed        chan struct{}
}

func newPipe() *pipe {
	return &pipe{make(chan []byte), make(chan []byte, 256), make(chan struct{})}
}

func (p *pipe) Read(b []byte) (int, error) {
	select {
	case m := <-p.toCtl:
		return copy(b, m), nil
	case <-p.closed:
		return 0, io.EOF
	}
}

func (p *pipe) Write(b []byte) (int, error) {
	p.toHost <- append([]byte(nil), b...)
	return len(b), nil
}

func (p *pipe) Close() error {
	select {
	case <-p.closed:
	default:
		close(p.closed)
	}
	return nil
}

// send sends hexadecimal bytes to the controller and lets it work; got returns the response.
func (p *pipe) send(t *testing.T, s string) {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	must.OK(t, err)
	p.toCtl <- b
	synctest.Wait()
}

func (p *pipe) got() string {
	select {
	case b := <-p.toHost:
		return hex.EncodeToString(b)
	default:
		return ""
	}
}

// echo is a peer that answers each PDU with itself.
type echo struct {
	address Address
	links   chan *Link
}

func (e *echo) Address() Address              { return e.address }
func (e *echo) Advertise() (data, rsp []byte) { return []byte{2, 1, 6}, []byte{2, 9, 'x'} }
func (e *echo) Accept(l *Link) {
	e.links <- l
	b := make([]byte, 1024)
	for {
		n, err := l.Read(b)
		if err != nil {
			return
		}
		_, _ = l.Write(b[:n])
	}
}

var somebody = Address{Bytes: [6]byte{0xc0, 2, 3, 4, 5, 6}, Random: true}

// world is an air with one echo and a host, inside a synctest bubble.
func world(t *testing.T, f func(e *echo, p *pipe)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, e, p := NewAir(), &echo{somebody, make(chan *Link, 8)}, newPipe()
		a.Add(e)
		go a.Serve(p)
		f(e, p)
		_ = p.Close()
		synctest.Wait()
	})
}

func TestAnswers(t *testing.T) {
	for _, tt := range []struct{ name, send, want string }{
		{"reset", "01 030c 00", "040e04 01030c 00"},
		{"address", "01 0910 00", "040e0a 010910 00 010000a75702"},
		{"buffers", "01 0510 00", "040e0b 010510 00 fb00 00 0800 0000"},
		{"LE buffers", "01 0220 00", "040e07 010220 00 fb00 08"},
		{"advertising power", "01 0720 00", "040e05 010720 00 00"},
		{"signal strength", "01 0514 02 4100", "040e07 010514 00 4100 c4"},
		{"no long term key", "01 1b20 02 4100", "040e06 011b20 00 4100"},
		{"cancel nothing", "01 0e20 00", "040e04 010e20 0c"},
		{"disconnect nothing", "01 0604 03 4100 13", "040f04 02 01 0604"},
		{"connect without parameters", "01 0d20 00", "040f04 0c 01 0d20"},
		{"anything else", "01 ffff 00", "040e04 01ffff 00"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			world(t, func(_ *echo, p *pipe) {
				p.send(t, tt.send)
				if got, want := p.got(), strings.ReplaceAll(tt.want, " ", ""); got != want {
					t.Errorf("answer %s, want %s", got, want)
				}
			})
		})
	}
}

const (
	connect   = "01 0d20 19 6000 3000 00 01 0605040302c0 00 1800 2800 0000 9001 0000 0000"
	connected = "043e13 01 00 4000 00 01 0605040302c0 1800 0000 4800 00"
)

func TestConnectTalkDisconnect(t *testing.T) {
	world(t, func(e *echo, p *pipe) {
		p.send(t, connect)
		if got := p.got(); got != "040f0400010d20" {
			t.Fatalf("status %s", got)
		}
		if got, want := p.got(), strings.ReplaceAll(connected, " ", ""); got != want {
			t.Fatalf("connected %s, want %s", got, want)
		}
		p.send(t, "02 4000 0600 0200 0400 0a01") // in one piece
		if credit, reply := p.got(), p.got(); credit != "0413050140000100" || reply != "0240200600020004000a01" {
			t.Errorf("credit %s, reply %s", credit, reply)
		}
		p.send(t, "02 4000 0500 0200 0400 0a") // in two
		p.send(t, "02 4010 0100 01")
		p.got()
		p.got()
		if reply := p.got(); reply != "0240200600020004000a01" {
			t.Errorf("reply to fragments %s", reply)
		}
		p.send(t, "01 0604 03 4000 13")
		if status, end := p.got(), p.got(); status != "040f0400010604" || end != "04050400400016" {
			t.Errorf("disconnect: %s, %s", status, end)
		}
		<-(<-e.links).Done()
	})
}

// FuzzHost: no packet of the program under test makes the controller panic.
func FuzzHost(f *testing.F) {
	for _, s := range []string{"01030c00", "0240000600020004000a01", "0109", "02", "01062003"} {
		b, _ := hex.DecodeString(s)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) == 0 || len(b) > 4 && b[0] == 1 && b[2] == 0x20 && b[1] == 0x0c {
			return // scanning goes on by itself
		}
		a, p := NewAir(), newPipe()
		s := newSession(a, p)
		l := newLink(s, &echo{address: somebody})
		l.handle = 0x40
		s.links[0x40] = l
		s.handlePacket(b)
		s.handlePacket([]byte{2, 0x40, 0x10, 1, 0, 9})
		close(s.done)
	})
}
