package cli

import (
	"context"
	"io"
	"strings"
)

// maxAnswer bounds the bytes of an answer to a question.
const maxAnswer = 4096

// ReadAnswer returns the next line of r, or "" once ctx is done. It reads nothing beyond, because another question may follow.
func ReadAnswer(ctx context.Context, r io.Reader) string {
	answer := make(chan string, 1)
	go func() {
		var line []byte
		for b := []byte{0}; len(line) < maxAnswer && b[0] != '\n'; line = append(line, b[0]) {
			if _, err := io.ReadFull(r, b); err != nil {
				break
			}
		}
		answer <- strings.TrimSpace(string(line))
	}()
	select {
	case text := <-answer:
		return text
	case <-ctx.Done():
		return ""
	}
}

// IsConfirmed reports whether the next line of answers is "yes".
func IsConfirmed(ctx context.Context, answers io.Reader) bool {
	return strings.EqualFold(ReadAnswer(ctx, answers), "yes")
}
