package bluez

import (
	"context"
	"fmt"
	"os"
	"time"
)

const (
	securityMedium = 2  // BT_SECURITY_MEDIUM: encrypted, with a key that need not be authenticated
	fullKey        = 16 // bytes

	encryptTimeout = 10 * time.Second
	encryptPoll    = 20 * time.Millisecond
)

// Channel is the attribute channel to one patch. Each Read and each Write is one ATT packet.
type Channel struct{ *os.File }

// awaitEncryption polls the security of a connected channel. Being connected proves nothing: the
// kernel opens the channel as soon as the peer sends on it.
func awaitEncryption(ctx context.Context, security func() (level, keySize int, err error)) error {
	for waited := time.Duration(0); waited < encryptTimeout; waited += encryptPoll {
		level, keySize, err := security()
		switch {
		case err != nil:
			return err
		case level < securityMedium:
		case keySize < fullKey:
			return fmt.Errorf("%w: it has %d", ErrShortKey, keySize)
		default:
			return nil
		}
		if err := pause(ctx, encryptPoll); err != nil {
			return err
		}
	}
	return ErrNotEncrypted
}
