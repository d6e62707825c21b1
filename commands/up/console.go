package up

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"statnet/internal/cli"
)

// console writes whole lines for several goroutines.
type console struct {
	mu       sync.Mutex
	out, err io.Writer
	globals  cli.Globals
}

func (c *console) print(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.out, format+"\n", args...)
}

// ask prints a prompt, and returns its answer.
func (c *console) ask(ctx context.Context, prompt string, answers io.Reader) string {
	if typed, isFile := answers.(io.Writer); !isFile || !cli.IsTerminal(typed) { // nothing echoes the end of its line
		prompt += "\n"
	}
	c.mu.Lock()
	fmt.Fprint(c.err, prompt)
	c.mu.Unlock()
	return readAnswer(ctx, answers)
}

// echo prints a line of a node's log.
func (c *console) echo(node, line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.err, "%s: %s\n", node, line)
}

func (c *console) warn(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.err, "warning: "+format+"\n", args...)
}

func (c *console) progress(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.globals.Progress(c.err, format, args...)
}

// maxAnswer bounds the bytes of an answer to a question.
const maxAnswer = 4096

// readAnswer returns the next line of r, or "" once ctx is done. It reads nothing beyond, because another question may follow.
func readAnswer(ctx context.Context, r io.Reader) string {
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

func isConfirmed(ctx context.Context, answers io.Reader) bool {
	return strings.EqualFold(readAnswer(ctx, answers), "yes")
}
