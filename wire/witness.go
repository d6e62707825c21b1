package wire

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/grpc/metadata"
)

// A gateway tells the verifiers of a shared computer its time and its newest checkpoint, so that they notice a wrong
// clock or an old copy of their disk. Both travel as headers.
const (
	witnessTimeHeader = "statnet-time" // Unix milliseconds
	witnessNoteHeader = "statnet-checkpoint-bin"

	maxWitnessNote = maxHeaders / 2
)

// The beginnings of the health of a verifier that holds, which means that it takes no part in advancing the ledger.
// The status command of 0.12 chooses its advice by them, so they must not change.
const (
	HealthClockJumped = "holds, because its clock has jumped"
	HealthOldCopy     = "holds, because its ledger is an old copy"
)

// Witness is what a gateway knows independently of the verifiers.
type Witness struct {
	Time       time.Time // by its machine's own clock
	Checkpoint []byte    // its newest cosigned note, which the receiver must verify; may be nil
}

// Witness shows w to the verifier.
func (c *VerifierClient) Witness(ctx context.Context, w Witness) error {
	ctx = metadata.AppendToOutgoingContext(ctx, witnessTimeHeader, strconv.FormatInt(w.Time.UnixMilli(), 10))
	if len(w.Checkpoint) <= maxWitnessNote {
		ctx = metadata.AppendToOutgoingContext(ctx, witnessNoteHeader, string(w.Checkpoint))
	}
	_, err := c.Checkpoint(ctx)
	return err
}

// WitnessFrom returns what the caller of a handler has shown with this call, if anything.
func WitnessFrom(ctx context.Context) (w Witness, ok bool) {
	ms, err := strconv.ParseInt(firstHeader(ctx, witnessTimeHeader), 10, 64)
	if err != nil {
		return w, false
	}
	return Witness{time.UnixMilli(ms), []byte(firstHeader(ctx, witnessNoteHeader))}, true
}

func firstHeader(ctx context.Context, key string) string {
	if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 {
		return values[0]
	}
	return ""
}
