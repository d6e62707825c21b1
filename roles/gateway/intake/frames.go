package intake

import (
	"errors"
	"time"

	"statnet/ecg/ble"
)

// handleFrame processes one frame. An error ends the source.
func (r *reception) handleFrame(f ble.Frame) error {
	switch f.Kind {
	case ble.KindData:
		r.handleData(f)
	case ble.KindUp:
		r.line.Break("reconnected")
		if r.timeline != nil {
			r.timeline.Settle()
		}
		r.unreadable, r.dropped, r.contact = 0, false, contactCheck{}
		r.noteLink(true)
		r.source.updateStatus(func(st *LinkStatus) {
			st.Up, r.source.lastData = true, time.Time{}
			if !st.Unusable { // an unusable patch keeps its cause until it delivers a usable frame
				st.Cause = ""
			}
			st.Links++
			if f.Battery != ble.BatteryUnknown {
				st.Battery = int(f.Battery)
			}
		})
		r.source.log.Info("patch connected", "mtu", f.MTU, "battery", f.Battery)
	case ble.KindDown:
		r.line.Break(f.Cause.String())
		r.noteLink(false)
		if !r.dropped {
			r.source.updateStatus(func(st *LinkStatus) {
				st.Up, st.Unusable, st.Cause = false, isUnusable(f.Cause), describeCause(f.Cause, f.Text)
			})
		}
		r.source.log.Info("patch disconnected", "cause", f.Cause, "text", f.Text)
	case ble.KindOverflow:
		r.line.Break("overflow")
	case ble.KindExit:
		r.line.Break("radio child: " + f.Cause.String())
		r.noteLink(false)
	}
	return r.broken
}

// isUnusable reports whether the cause lies in the patch or its profile, so that reconnecting
// does not help.
func isUnusable(c ble.Cause) bool {
	return c == ble.CauseStart || c == ble.CauseMTU || c == ble.CauseCharacteristic || c == ble.CausePairing || c == ble.CauseKey
}

func describeCause(c ble.Cause, text string) string {
	if text == "" {
		return c.String()
	}
	return c.String() + ": " + text
}

func (r *reception) handleData(f ble.Frame) {
	switch {
	case f.Stream == ble.StreamBattery:
		if percent, err := ble.DecodeBattery(f.Value); err == nil {
			r.source.updateStatus(func(st *LinkStatus) { st.Battery = int(percent) })
		}
		return
	case f.Stream == ble.StreamHeartRate && r.pulse == nil:
		if ble.DecodeHeartRate(f.Value, &r.measured) == nil { // alongside an ECG only its contact sensor is used
			r.contact.reportedOff = r.measured.NotWorn
		}
		return
	case !r.source.clock.Trusted():
		// Timestamps from an unset clock would stay wrong in the store.
		r.line.Break("system clock not set")
		r.noteData()
		return
	}
	if err := r.decode(f); err == nil {
		r.unreadable = 0
		r.noteData()
	} else if !errors.Is(err, ble.ErrSkip) { // ErrSkip is a valid frame of another kind
		r.countUnreadable()
	}
}

func (r *reception) decode(f ble.Frame) error {
	if r.pulse != nil {
		if err := ble.DecodeHeartRate(f.Value, &r.measured); err != nil {
			return err
		}
		r.contact.reportedOff = r.measured.NotWorn
		r.pulse.Measure(&r.measured, f.At)
		return nil
	}
	if err := r.profile.Decode(f.Value, &r.decoded); err != nil {
		return err
	}
	r.contact.addSamples(r.decoded.Counts, &r.profile)
	r.timeline.Frame(&r.decoded, f.At)
	return nil
}

// countUnreadable counts a malformed frame and drops the link after maxUnreadable in a row.
func (r *reception) countUnreadable() {
	r.source.updateStatus(func(st *LinkStatus) { st.Unreadable++ })
	if r.unreadable++; r.unreadable < maxUnreadable || r.dropped {
		return
	}
	r.dropped = true
	r.source.updateStatus(func(st *LinkStatus) {
		st.Unusable, st.Cause = true, "dropped: 20 frames in a row could not be read; is the profile right?"
	})
	r.source.log.Warn("patch dropped: its frames cannot be read; is the profile right?", "profile", r.source.profile.ID, "frames", r.unreadable)
	r.source.hub.drop(r.source.index)
}
