package up

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"regexp"

	"statnet/config"
	"statnet/internal/disk"
)

// host returns the present name or address of this computer.
func (w *ward) host() string {
	operator, err := config.ReadNode(w.operatorFile())
	if err != nil {
		return w.Host
	}
	return cmp.Or(operator.WardHost, w.Host)
}

// checkOwnHost returns an error unless host is this computer.
func checkOwnHost(host string) error {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	return l.Close()
}

// followHost moves the ward to the host in a file that describes it, and reports whether that is another one than before.
func (w *ward) followHost(file string, c *console) (moved bool, err error) {
	described, err := config.ReadWard(file)
	if err != nil || described.Name != w.Name { // compare has warned of it
		return false, nil
	}
	host := described.Host
	if host == "" || host == w.host() {
		return false, nil
	}
	if err := checkOwnHost(host); err != nil {
		c.warn("%s: host: %s is not this computer, and is ignored: %v", file, host, err)
		return false, nil
	}
	value := host
	if host == w.Host {
		value = "" // the roster has this host
	}
	if err := w.setHost(value); err != nil {
		return false, fmt.Errorf("move the ward to %s: %w", host, err)
	}
	const others = "The ward is now at %s. On every other machine of the ward, "
	if value == "" {
		c.print(others+"delete the line ward_host from node.yaml, and restart its service.", host)
		return true, nil
	}
	c.print(others+"put this line into node.yaml, and restart its service:\n\n  ward_host: %q\n\n"+
		"Gateways keep recording meanwhile, but can commit only the last seven days.", host, host)
	return true, nil
}

// setHost replaces ward_host in every folder. The operator's comes last, so that an interrupted move is repeated.
func (w *ward) setHost(host string) error {
	for _, n := range w.folders() {
		if n.File == w.operatorFile() {
			continue
		}
		if err := setKey(n.File, "ward_host", host); err != nil {
			return err
		}
	}
	return setKey(w.operatorFile(), "ward_host", host)
}

// setKey replaces the line of a key in a node.yaml, or deletes it if value is "". It keeps the file's other lines, its
// owner and its mode.
func setKey(file, key, value string) error {
	line := regexp.MustCompile(`(?m)^` + key + `:.*\n?`)
	_, err := disk.EditFile(file, func(text []byte) ([]byte, error) {
		text = line.ReplaceAll(text, nil)
		if value != "" {
			text = fmt.Appendf(nil, "%s\n%s: %q\n", bytes.TrimRight(text, "\n"), key, value)
		}
		_, err := config.ParseNode(file, text)
		return text, err
	})
	return err
}
