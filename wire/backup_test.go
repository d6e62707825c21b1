package wire

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// fakeFolder keeps the last whole upload, and who sent it.
type fakeFolder struct {
	mu   sync.Mutex
	file []byte
	by   string
}

func (*fakeFolder) Deposits(context.Context) (Deposits, error) {
	return Deposits{Series: 7, Count: 3, HasGap: true}, nil
}
func (*fakeFolder) Wanted(context.Context) (uint64, error) { return 9, nil }

func (f *fakeFolder) PutDeposit(ctx context.Context, series, _ uint64, r io.Reader) error {
	if series == 13 {
		return NewError(CodeDiskLow, "the quota is used up")
	}
	return f.PutCopy(ctx, r)
}

func (f *fakeFolder) PutCopy(ctx context.Context, r io.Reader) error {
	file, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.file, f.by = file, PeerFrom(ctx).Path()
	return nil
}

func (f *fakeFolder) GetDeposit(_ context.Context, _, _ uint64, w io.Writer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, err := w.Write(f.file)
	return err
}

func TestADepositArrivesWholeOrNotAtAll(t *testing.T) {
	level.SkipIfQuick(t)
	node, ctx := &fakeNode{}, t.Context()
	c := dialAs(t, "gateway/gw-1", startServer(t, "operator/op-1", node)).Issuer("op-1")
	file := bytes.Repeat([]byte("rows"), MaxMessage)
	writeFile := func(w io.Writer) error {
		_, err := w.Write(file)
		return err
	}
	must.OK(t, c.PutDeposit(ctx, 7, 0, writeFile))
	errStore := errors.New("the store has failed")
	must.Is(t, c.PutDeposit(ctx, 7, 1, func(w io.Writer) error { return errors.Join(writeFile(w), writeFile(w), errStore) }), errStore)
	wantCode(t, "a refused deposit", c.PutDeposit(ctx, 13, 0, writeFile), CodeDiskLow)

	var got []byte
	must.OK(t, c.GetDeposit(ctx, 7, 0, func(r io.Reader) (err error) {
		got, err = io.ReadAll(r)
		return err
	}))
	must.Equal(t, bytes.Equal(got, file), true)
	must.Is(t, c.GetDeposit(ctx, 7, 0, func(io.Reader) error { return errStore }), errStore)
	held, err := c.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, Deposits{Series: 7, Count: 3, HasGap: true})
	must.Equal(t, node.folder.by, "gateway/gw-1")
}
