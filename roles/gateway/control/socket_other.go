//go:build !linux

package control

import (
	"context"
	"errors"
	"net"
)

// Only Linux can set a socket's mode before it is bound, and gateways run on Linux. Elsewhere
// commands treat the gateway as stopped.

func listenPrivately(string) (*net.UnixListener, error) { return nil, errors.ErrUnsupported }

func dial(context.Context, string) (net.Conn, error) { return nil, ErrNotRunning }
