//go:build linux

package radio

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	goble "github.com/go-ble/ble"

	"statnet/ecg/ble"
)

// start runs the start sequence. A wrong reply may mean that the patch still
// streams for a gateway that crashed: stop it and start once more.
func (l *link) start(control *goble.Characteristic) error {
	err := l.runSequence(control, l.patch.Start)
	if _, ok := errors.AsType[*setupError](err); !ok {
		return err
	}
	for _, w := range l.patch.Stop {
		if err := l.write(control, w.Value); err != nil {
			return err
		}
		_ = l.awaitReply(w.Expect) // a patch that was not streaming may complain
	}
	return l.runSequence(control, l.patch.Start)
}

func (l *link) runSequence(control *goble.Characteristic, steps []ble.Write) error {
	for _, w := range steps {
		for len(l.replies) > 0 {
			<-l.replies // to something earlier
		}
		if err := l.write(control, w.Value); err != nil {
			return fmt.Errorf("write start command: %w", err)
		}
		if err := l.awaitReply(w.Expect); err != nil {
			return err
		}
	}
	return nil
}

func (l *link) write(c *goble.Characteristic, b []byte) error {
	return l.client.WriteCharacteristic(c, b, c.Property&goble.CharWrite == 0)
}

// awaitReply waits for a reply that begins with want. A reply that shares only
// the first two bytes is a refusal.
func (l *link) awaitReply(want []byte) error {
	if len(want) == 0 {
		return nil
	}
	timeout := time.After(replyTimeout)
	for {
		select {
		case got := <-l.replies:
			if bytes.HasPrefix(got, want) {
				return nil
			}
			if bytes.HasPrefix(got, want[:min(2, len(want))]) {
				return &setupError{ble.CauseStart, fmt.Sprintf("reply % x, want % x", got[:min(len(got), 8)], want)}
			}
		case <-l.closed:
			return errors.New("disconnected while starting")
		case <-timeout:
			return &setupError{ble.CauseStart, fmt.Sprintf("no reply within %v, want % x", replyTimeout, want)}
		}
	}
}
