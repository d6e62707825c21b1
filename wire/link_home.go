package wire

import (
	"context"
	"fmt"
	"sync"

	"statnet/crypto/pki"
)

// Home is the server to which a gateway attaches.
type Home struct {
	ID      string // "s1"
	Address string // host:port
}

// Run keeps the stream up until ctx is cancelled, then returns nil. It follows the home server to
// another address and to its replacement. A server that is offline is not an error. Run may be
// called once.
func (l *Link) Run(ctx context.Context) error {
	defer l.finish()
	for {
		next := l.attachUntilMoved(ctx)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // cancelling is not an error
		}
		l.cfg.Log.Info("home server changed", "server", next.ID, "address", next.Address)
		old := l.conn
		if err := l.connect(next); err != nil {
			return err
		}
		_ = old.Close() // its stream has ended
	}
}

// attachUntilMoved keeps the stream up until the gateway has another home, which it returns, or
// until ctx is cancelled.
func (l *Link) attachUntilMoved(ctx context.Context) (next Home) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var watcher sync.WaitGroup
	if l.cfg.AwaitMove != nil {
		watcher.Go(func() {
			var err error
			if next, err = l.cfg.AwaitMove(ctx, l.home); err == nil {
				cancel()
			}
		})
	}
	l.stayAttached(ctx)
	watcher.Wait()
	return next
}

// connect prepares the connection to a home server; nothing is dialled yet.
func (l *Link) connect(home Home) error {
	path := pki.RoleServer + "/" + home.ID
	conn, err := newClientConn(DialerConfig{Credentials: l.cfg.Credentials, Log: l.cfg.Log, ping: l.cfg.ping}, path, home.Address, l.dial)
	if err != nil {
		return fmt.Errorf("prepare link to %s: %w", path, err)
	}
	l.home, l.conn = home, conn
	return nil
}
