//go:build linux

package radio

import (
	"sync/atomic"

	goble "github.com/go-ble/ble"
)

// rawConn hides unsolicited packets from the library's GATT client. One of them would block the
// client, and then the whole adapter, long before the link's silence ends it.
type rawConn struct {
	goble.Conn
	request atomic.Uint32 // opcode of the open request, or 0
}

// Write sends one packet of the library.
func (c *rawConn) Write(p []byte) (int, error) {
	if len(p) > 0 && isRequest(p[0]) {
		c.request.Store(uint32(p[0]))
	}
	return c.Conn.Write(p)
}

// Read returns the next packet that cannot block the library.
func (c *rawConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || n == 0 || c.admit(p[0]) {
			return n, err
		}
	}
}

// admit reports whether the library is ready for a packet. A response closes the open request.
func (c *rawConn) admit(opcode byte) bool {
	request := c.request.Load()
	switch {
	case opcode == attNotification, opcode == attIndication, opcode == attExchangeMTU:
	case request == 0:
		return false
	case opcode == attError, uint32(opcode) == request+1:
		c.request.Store(0)
	}
	return true
}
