package gateway

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"path/filepath"

	"statnet/config"
	"statnet/internal/backup"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/wire"
)

// Depository keeps a gateway's deposits in the ward's backup folder. It is implemented by [wire.IssuerClient], and is
// trusted with nothing.
type Depository interface {
	Deposits(ctx context.Context) (wire.Deposits, error)
	PutDeposit(ctx context.Context, series, number uint64, write func(io.Writer) error) error
	GetDeposit(ctx context.Context, series, number uint64, read func(io.Reader) error) error
}

// DepositKeyFile returns the path of a gateway's deposit key, which `statnet backup` creates.
func DepositKeyFile(n *config.Node) string { return filepath.Join(n.Dir, backup.DepositKeyFile) }

// depositID says where a deposit belongs. The deposit begins with it, so the computer cannot move one to another place:
//
//	age, with the deposit key: "statnet-deposit 1\n" · origin \n gateway \n · series (8) · number (8) · epoch (8) · dump
type depositID struct {
	origin, gateway string
	series, number  uint64
}

func (id depositID) encode() []byte {
	text := []byte("statnet-deposit 1\n" + id.origin + "\n" + id.gateway + "\n")
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(text, id.series), id.number)
}

// errMisplaced means that a deposit is authentic, but not the one that was asked for.
var errMisplaced = errors.New("it belongs to another place, or a newer build has written it")

// writeDeposit encrypts the rows that have changed since a mark to w. epoch is the present one.
func writeDeposit(w io.Writer, key backup.Secret, id depositID, epoch int64, st *store.Store, since store.Mark) (next store.Mark, err error) {
	err = key.Seal(w, func(plain io.Writer) (err error) {
		if _, err := plain.Write(binary.BigEndian.AppendUint64(id.encode(), uint64(epoch))); err != nil {
			return err
		}
		next, err = st.Dump(plain, since, stateAt)
		return err
	})
	return next, err
}

// stateAt implements [store.ReduceState]. An import's state has only its progress.
func stateAt(state []byte, closed int64) []byte {
	if rewound, isDated := intake.Rewound(state, closed); isDated {
		return rewound
	}
	return state
}

// readDeposit loads a deposit, and returns the epoch in which it was made.
func readDeposit(r io.Reader, key backup.Secret, id depositID, into *store.Loader) (epoch int64, err error) {
	err = key.Open(r, func(plain io.Reader) error {
		want := id.encode()
		head := make([]byte, len(want)+8)
		if _, err := io.ReadFull(plain, head); err != nil || string(head[:len(want)]) != string(want) {
			return errMisplaced
		}
		epoch = int64(binary.BigEndian.Uint64(head[len(want):]))
		return into.Load(plain)
	})
	return epoch, err
}
