package zk

import (
	"fmt"
	"io"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

// lagrangePoints is the content of NAME.lagrange. The file has 64 bytes for each point: x and y, big-endian.
type lagrangePoints []bn254.G1Affine

// WriteTo implements [io.WriterTo].
func (l lagrangePoints) WriteTo(w io.Writer) (int64, error) {
	b := make([]byte, 0, len(l)*2*fp.Bytes)
	for i := range l {
		x, y := l[i].X.Bytes(), l[i].Y.Bytes()
		b = append(append(b, x[:]...), y[:]...)
	}
	n, err := w.Write(b)
	return int64(n), err
}

// parseLagrange decodes at least one point, and checks that all are in G1.
func parseLagrange(b []byte) (lagrangePoints, error) {
	const size = 2 * fp.Bytes
	if len(b) == 0 || len(b)%size != 0 {
		return nil, fmt.Errorf("no Lagrange points in %d bytes: %w", len(b), ErrKeys)
	}
	points := make(lagrangePoints, len(b)/size)
	for i := range points {
		p, raw := &points[i], b[i*size:][:size]
		if p.X.SetBytesCanonical(raw[:fp.Bytes]) != nil || p.Y.SetBytesCanonical(raw[fp.Bytes:]) != nil || !p.IsOnCurve() {
			return nil, fmt.Errorf("point %d of the Lagrange basis is not in its group: %w", i, ErrKeys)
		}
	}
	return points, nil
}
