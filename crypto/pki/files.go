package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
)

func encodeCertificates(ders ...[]byte) (text []byte) {
	for _, der := range ders {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text
}

// readCertificates reads a PEM file of 1 to 8 certificates and nothing else.
func readCertificates(file string) ([]*x509.Certificate, error) {
	data, err := readBounded(file)
	if err != nil {
		return nil, fmt.Errorf("read certificate: %w", err)
	}
	certs, err := parseCertificates(data)
	if err != nil {
		return nil, ContentError{fmt.Errorf("read certificate %s: %w", file, err)}
	}
	return certs, nil
}

// WriteCertificates writes PEM certificates to a new, world-readable file. It
// fails if the file exists.
func WriteCertificates(file string, pemBytes []byte) error {
	if err := writeNew(file, pemBytes, 0o644); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	return nil
}

// writeNew creates file, which must not exist, and returns once its bytes are on disk.
func writeNew(file string, data []byte, mode os.FileMode) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, werr := f.Write(data)
	return errors.Join(werr, f.Chmod(mode), f.Sync(), f.Close())
}

// parseCertificates reads 1 to 8 PEM certificates and nothing else.
func parseCertificates(data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for len(bytes.TrimSpace(data)) > 0 {
		var block *pem.Block
		block, data = pem.Decode(data)
		if block == nil || block.Type != "CERTIFICATE" || len(certs) == 8 {
			return nil, errors.New("want 1 to 8 PEM blocks CERTIFICATE and nothing else")
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("no certificate found")
	}
	return certs, nil
}

// maxFile bounds a key or certificate file; real ones have less than 4 KiB.
const maxFile = 64 << 10

// readBounded reads a file of at most maxFile bytes.
func readBounded(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readOpened(f)
}

// readOpened reads an open file of at most maxFile bytes. Its buffer never grows, so a caller that
// wipes the result leaves no copy of a key behind.
func readOpened(f *os.File) ([]byte, error) {
	data := make([]byte, maxFile+1)
	n, err := io.ReadFull(f, data)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return data[:n], nil
	}
	clear(data)
	if err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("%s: more than %d bytes", f.Name(), maxFile)
}
