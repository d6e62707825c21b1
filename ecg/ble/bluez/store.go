package bluez

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"statnet/ecg/ble"
)

// Method is the pairing method that produced a key.
type Method string

// The pairing methods.
const (
	SecureConnections Method = "secure-connections"
	Legacy            Method = "legacy" // an eavesdropper on the pairing can compute the key
)

var errNoKey = errors.New("bluetoothd has stored no long-term key")

// Pairing returns the method that produced the stored key of a device. Neither D-Bus nor a socket
// reveals it, so Pairing reads bluetoothd's files and needs root (fs.ErrPermission). A key that is
// shorter than 16 bytes or from the specification's public debug key is an error.
func (a *Adapter) Pairing(address ble.Address) (Method, error) {
	info, err := os.ReadFile(filepath.Join(a.store, strings.ToUpper(a.Address.String()), strings.ToUpper(address.String()), "info"))
	if err != nil {
		return "", fmt.Errorf("read the bond: %w", err)
	}
	return parseMethod(string(info))
}

// parseMethod reads a device's info file (BlueZ, doc/settings-storage.txt). Its errors never quote
// the file, which holds keys. The weakest long-term key decides.
func parseMethod(info string) (Method, error) {
	keys := parseKeyGroups(info)
	if len(keys) == 0 {
		return "", errNoKey
	}
	method := SecureConnections
	for _, key := range keys {
		switch key["Authenticated"] { // the key type of the kernel's management interface
		case "0", "1":
			method = Legacy
		case "2", "3":
		default:
			return "", errors.New("the key is a debug key or of an unknown type")
		}
		if key["EncSize"] != "16" {
			return "", ErrShortKey
		}
	}
	return method, nil
}

// parseKeyGroups returns the groups LongTermKey, PeripheralLongTermKey and SlaveLongTermKey.
func parseKeyGroups(info string) (groups []map[string]string) {
	var group map[string]string
	for line := range strings.Lines(info) {
		line = strings.TrimSpace(line)
		name, value, isEntry := strings.Cut(line, "=")
		switch {
		case strings.HasPrefix(line, "["):
			if group = nil; strings.HasSuffix(line, "LongTermKey]") {
				group = map[string]string{}
				groups = append(groups, group)
			}
		case isEntry && group != nil:
			group[name] = value
		}
	}
	return groups
}
