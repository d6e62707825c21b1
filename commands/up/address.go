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
	operator, err := config.ReadNode(w.file(w.Operators[0].ID))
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
	line := fmt.Sprintf("ward_host: %q", host)
	if host == w.Host {
		line = "" // older builds reject the key
	}
	if err := w.setHostLine(line); err != nil {
		return false, fmt.Errorf("move the ward to %s: %w", host, err)
	}
	const others = "The ward is now at %s. On every other machine of the ward, "
	if line == "" {
		c.print(others+"delete the line ward_host from node.yaml, and restart its service.", host)
		return true, nil
	}
	c.print(others+"put this line into node.yaml, and restart its service:\n\n  %s\n\n"+
		"Gateways keep recording meanwhile, but can commit only the last seven days.", host, line)
	return true, nil
}

// setHostLine replaces ward_host in every folder. The operator's comes last, so that an interrupted move is repeated.
func (w *ward) setHostLine(line string) error {
	operator := w.Operators[0].ID
	for _, n := range w.folders() {
		if n.ID == operator {
			continue
		}
		if err := replaceHostLine(n.File, line); err != nil {
			return err
		}
	}
	return replaceHostLine(w.file(operator), line)
}

var hostLine = regexp.MustCompile(`(?m)^ward_host:.*\n?`)

// replaceHostLine keeps the file's other lines, its owner and its mode.
func replaceHostLine(file, line string) error {
	_, err := disk.EditFile(file, func(text []byte) ([]byte, error) {
		text = hostLine.ReplaceAll(text, nil)
		if line != "" {
			text = fmt.Appendf(nil, "%s\n%s\n", bytes.TrimRight(text, "\n"), line)
		}
		_, err := config.ParseNode(file, text)
		return text, err
	})
	return err
}
