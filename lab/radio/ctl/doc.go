// Package ctl emulates a Bluetooth LE controller and its radio medium in
// memory.
//
//	program ──HCI packets──▶ Serve (one adapter session) ──▶ Air ──▶ Peers that advertise
//	        ◀──events, ACL──      └── Link, one a connection ◀──ATT──▶ Peer.Accept
//
// It implements only the HCI commands that go-ble sends (Bluetooth Core
// Specification 5.2, volume 4, part E), with ACL fragments of 251 bytes and a
// credit for every packet. [Link.Kill], [Link.Inject], [Air.Unplug] and
// [Air.FailConnections] inject faults.
//
// It does not model packet loss, connection intervals or range.
package ctl

import "net"

// Address is a device address, most significant byte first as people write it.
type Address struct {
	Bytes  [6]byte
	Random bool
}

// String writes it as c0:de:00:00:00:01.
func (a Address) String() string { return net.HardwareAddr(a.Bytes[:]).String() }

// wire is the address as HCI carries it, least significant byte first.
func (a Address) wire() []byte {
	b := a.Bytes
	return []byte{b[5], b[4], b[3], b[2], b[1], b[0]}
}

// kind is the address type byte.
func (a Address) kind() byte {
	if a.Random {
		return 1
	}
	return 0
}

func fromWire(b []byte, kind byte) Address {
	return Address{Bytes: [6]byte{b[5], b[4], b[3], b[2], b[1], b[0]}, Random: kind == 1}
}

// Peer is a device that advertises and can be connected to once at a time.
type Peer interface {
	Address() Address
	// Advertise returns advertising data and scan response, at most 31 bytes each.
	Advertise() (data, response []byte)
	// Accept serves a connection until l ends. It has its own goroutine.
	Accept(l *Link)
}

// Adapter is the address of the adapter.
var Adapter = Address{Bytes: [6]byte{0x02, 0x57, 0xa7, 0x00, 0x00, 0x01}}

// HCI packet types, events and the reasons that we give.
const (
	packetCommand = 1
	packetACL     = 2
	packetEvent   = 4

	eventDisconnected = 0x05
	eventComplete     = 0x0e
	eventStatus       = 0x0f
	eventCredits      = 0x13
	eventLE           = 0x3e

	statusOK           = 0x00
	statusUnknownConn  = 0x02
	statusDisallowed   = 0x0c
	ReasonSecurity     = 0x05 // authentication failure
	ReasonTimeout      = 0x08 // supervision timeout: out of range
	ReasonPeer         = 0x13 // the peer ended the connection
	ReasonHost         = 0x16 // the host did
	statusNotConnected = 0x3e // connection failed to be established

	maxFragment = 251
	cidATT      = 4
	cidSignal   = 5
	cidSecurity = 6
)
