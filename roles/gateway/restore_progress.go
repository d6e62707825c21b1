package gateway

import (
	"context"
	"io"
	"log/slog"
	"time"
)

// reportDepositsEvery is the interval between the log lines of a restore that is fetching deposits.
const reportDepositsEvery = 10 * time.Second

// loggedDepository logs how much of the deposits has been fetched. It is not safe for concurrent use.
type loggedDepository struct {
	Depository
	log      *slog.Logger
	bytes    int64
	reported time.Time
}

// GetDeposit implements [Depository].
func (d *loggedDepository) GetDeposit(ctx context.Context, series, number uint64, read func(io.Reader) error) error {
	return d.Depository.GetDeposit(ctx, series, number, func(r io.Reader) error { return read(io.TeeReader(r, d)) })
}

// Write counts bytes that have arrived.
func (d *loggedDepository) Write(p []byte) (int, error) {
	d.bytes += int64(len(p))
	if time.Since(d.reported) >= reportDepositsEvery {
		d.log.Info("fetching the deposits", "mib", d.bytes>>20)
		d.reported = time.Now()
	}
	return len(p), nil
}
