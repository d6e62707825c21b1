package patch

import (
	"context"

	"statnet/ecg/ble/bluez"
)

func noDaemon(context.Context, int) (adapter, error) { return adapter{}, bluez.ErrNoDaemon }
