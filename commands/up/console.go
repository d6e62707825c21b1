package up

import (
	"context"
	"fmt"
	"io"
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
	return cli.ReadAnswer(ctx, answers)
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
