package gateway

import (
	"context"
	"errors"
	"io"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/backup"
)

// ErrOtherKey means that a gateway's deposits are encrypted with a key that it does not have.
var ErrOtherKey = errors.New("this gateway has deposits under another deposit key")

// errOpened ends the reading of a deposit whose key is right.
var errOpened = errors.New("the key opens the deposit")

// CheckDepositKey returns [ErrOtherKey] if a gateway has deposits, and key is nil or not theirs. It reads only their beginnings.
func CheckDepositKey(ctx context.Context, from Depository, key *backup.Secret) error {
	held, err := from.Deposits(ctx)
	switch {
	case err != nil || held.AreOff || held.Series == 0:
		return err
	case key == nil:
		return ErrOtherKey
	}
	for _, number := range []uint64{0, held.Count - 1} { // damage to one file's header looks like another key
		err := from.GetDeposit(ctx, held.Series, number, func(in io.Reader) error {
			return key.Open(in, func(io.Reader) error { return errOpened })
		})
		if errors.Is(err, errOpened) {
			return nil
		}
		if !errors.Is(err, backup.ErrSecret) {
			return err
		}
	}
	return ErrOtherKey
}

// ExplainOtherKey returns the refusal of a restore that lacks the key to a gateway's deposits.
func ExplainOtherKey(n *config.Node, what, cause string) error {
	return &cli.Error{Code: cli.Refused, What: what, Cause: cause, Err: ErrOtherKey,
		Next: "sudo statnet restore with the newest file that statnet backup wrote on " + n.ID + ". If that file is lost for good, so are the recordings: " +
			"on the machine that holds the deposits, move deposits/" + n.ID + ".* to another place, and repeat this"}
}
