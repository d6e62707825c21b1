package gateway

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/roles/gateway/control"
	"statnet/store"
)

// Records reaches the patients' records of a running gateway. Its Each methods behave like those of
// [store.Store]. Every method fails with [control.ErrNotRunning] if the gateway is stopped.
type Records struct {
	ctx context.Context
	dir string
}

// RecordsAt returns the client of the gateway with this data_dir. ctx bounds all its calls.
func RecordsAt(ctx context.Context, dataDir string) Records { return Records{ctx, dataDir} }

// Describe returns what the gateway knows about a patient's records.
func (r Records) Describe(id string) (PatientInfo, error) {
	return control.Call[PatientInfo](r.ctx, r.dir, opPatient, id)
}

// Erase erases a patient whom the policy no longer assigns to the gateway, unless the result
// reports pending work.
func (r Records) Erase(id string) (Erasure, error) {
	return control.Call[Erasure](r.ctx, r.dir, opErase, id)
}

// ReplaceDeposits asks for deposits without the erased patients, and returns at once how far that is.
func (r Records) ReplaceDeposits() (Replacement, error) {
	return control.Call[Replacement](r.ctx, r.dir, opDeposits, struct{}{})
}

// EachBeat is [store.Store.EachBeat].
func (r Records) EachBeat(id string, f func(ecg.Beat) error) error {
	return readRows(r, opBeats, id, f)
}

// EachSum is [store.Store.EachSum].
func (r Records) EachSum(id string, f func(store.Sum) error) error { return readRows(r, opSums, id, f) }

// EachNote is [store.Store.EachNote].
func (r Records) EachNote(id string, f func(store.EpochNotes) error) error {
	return readRows(r, opNotes, id, f)
}

// EachGap is [store.Store.EachGap].
func (r Records) EachGap(id string, f func(store.Gap) error) error { return readRows(r, opGaps, id, f) }

// EachStrip is [store.Store.EachStrip].
func (r Records) EachStrip(id string, f func(strip.Strip) error) error {
	return readRows(r, opStrips, id, f)
}

// readRows calls f for the rows that handleRows streams, and holds only one of them in memory.
func readRows[T any](r Records, name, id string, f func(T) error) error {
	in, out := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		out.CloseWithError(markDamage(control.Stream(r.ctx, r.dir, name, id, out)))
	}()
	defer func() { _ = in.Close(); <-done }()
	for decoder := cbor.NewDecoder(in); ; {
		var row T
		err := decoder.Decode(&row)
		if err == io.EOF { //nolint:errorlint // a wrapped EOF is a connection that broke
			return nil
		}
		if err == nil {
			err = f(row)
		}
		if err != nil {
			return err
		}
	}
}

// markDamage restores [store.ErrDamaged], of which only the text crosses the socket.
func markDamage(err error) error {
	var failed *control.HandlerError
	if errors.As(err, &failed) && strings.Contains(failed.Text, store.ErrDamaged.Error()) {
		return damage{err}
	}
	return err
}

type damage struct{ error }

// Unwrap returns [store.ErrDamaged].
func (damage) Unwrap() error { return store.ErrDamaged }
