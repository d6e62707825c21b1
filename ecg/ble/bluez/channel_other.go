//go:build !linux

package bluez

import (
	"context"
	"errors"

	"statnet/ecg/ble"
)

func dialChannel(context.Context, ble.Address, ble.Address, bool, bool) (*Channel, error) {
	return nil, errors.New("Bluetooth patches need Linux")
}
