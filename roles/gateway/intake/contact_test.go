package intake

import (
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/test/must"
)

func TestOffSkinDoesNotDependOnTheHeart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPatch(t)
		for _, tt := range []struct {
			name   string
			signal func() int32
			want   bool
		}{
			{"sinus rhythm", s.beating, false},
			{"fibrillation", s.fibrillating, false},
			{"asystole", s.still, false},
			{"asystole on a coarse converter", func() int32 { return int32(s.n % 2 * 6) }, false},
			{"constant", s.flat, true},
			{"attached again", s.beating, false},
			{"at one rail", func() int32 { return 20_000 - int32(s.n%3) }, true},
			{"from rail to rail", func() int32 { return 20_000 - int32(s.n/3%2)*40_000 }, true},
		} {
			for second := range 30 {
				s.play(time.Second, tt.signal, true)
				if got := s.r.source.linkStatus(); got.OffSkin != tt.want || !got.Receiving {
					t.Fatalf("%s, second %d: got %+v, want it receiving, and off the skin: %t", tt.name, second, got, tt.want)
				}
			}
		}
	})
}

func TestReceivingAndOffSkinFollowAPatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := radioOf(t, "heart-rate-service")
		r := receive(t, s, sourceState{})
		data := func(value ...byte) ble.Frame {
			return ble.Frame{Kind: ble.KindData, Stream: ble.StreamHeartRate, Value: value}
		}
		for _, tt := range []struct {
			name               string
			frame              ble.Frame
			wait               time.Duration
			receiving, offSkin bool
		}{
			{"connected", ble.Frame{Kind: ble.KindUp}, 0, false, false},
			{"unreadable", data(0), 0, false, false},
			{"contact without beats", data(0x06, 0), 0, true, false},
			{"no sensor and no beats", data(0, 0), ble.MaxSilence, true, false},
			{"silent", data(0x04, 0), ble.MaxSilence + 1, false, false},
			{"no contact", data(0x04, 0), 0, true, true},
			{"disconnected", ble.Frame{Kind: ble.KindDown}, 0, false, false},
			{"connected again", ble.Frame{Kind: ble.KindUp}, 0, false, false},
			{"worn", data(0x06, 70), 0, true, false},
		} {
			must.OK(t, r.handleFrame(tt.frame))
			pass(tt.wait)
			if got := s.linkStatus(); got.Receiving != tt.receiving || got.OffSkin != tt.offSkin {
				t.Errorf("%s: got %+v, want receiving %t and off the skin %t", tt.name, got, tt.receiving, tt.offSkin)
			}
		}
		s.updateStatus(func(st *LinkStatus) { st.Idle = true }) // only a rhythm event keeps such a link up
		must.Equal(t, s.linkStatus().Receiving, false)
	})
}
