package demo

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/program"
)

func TestMain(m *testing.M) {
	if as := os.Getenv(program.ActsAs); as != "" {
		os.Exit(standIn(as, os.Args[1:]))
	}
	os.Exit(m.Run())
}

// standIn imitates statnet. If as is an exit code, the query ends with it. With
// the prefix "refused", the dry run does.
func standIn(as string, args []string) int {
	switch args[0] {
	case "query":
		return fakeQuery(as, args)
	case "dashboard":
		return dashboardStandIn(as)
	case "demo":
		cmd := Command()
		cmd.SetArgs(args[1:])
		cmd.SetOut(os.Stdout)
		cmd.SetErr(os.Stderr)
		return int(cli.CodeOf(cmd.Execute()))
	}
	return program.Node(as)
}

// dashboardStandIn serves until it is interrupted, or for a minute. As "hangs" it ignores the interrupt.
func dashboardStandIn(as string) int {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	fmt.Fprintln(os.Stderr, "dashboard serves")
	go func() {
		<-interrupts
		if as != "hangs" {
			os.Exit(0)
		}
		fmt.Fprintln(os.Stderr, "dashboard hangs")
	}()
	return program.Node("silent")
}

// fakeQuery prints its arguments, and writes a result if --copy is given.
func fakeQuery(as string, args []string) (code int) {
	_, _ = fmt.Sscan(strings.TrimPrefix(as, "refused "), &code) // 0 without one
	if slices.Contains(args, "--dry-run") && !strings.HasPrefix(as, "refused") {
		return 0
	}
	if i := slices.Index(args, "--cohort"); i > 0 && code == 0 { // the second doctor's
		fmt.Println(map[string]string{"all": `{"value":70.6,"patients":9}`, allBut: `{"value":70.7,"patients":6,"left_out":{"text":"Left out: 2 patients."}}`}[args[i+1]])
		return 0
	}
	fmt.Println(strings.Join(args, " "))
	fmt.Fprintln(os.Stderr, "asked")
	if i := slices.Index(args, "--copy"); i > 0 {
		if err := os.WriteFile(args[i+1], []byte(`{"unit":"ms","sums":{"count":2,"sum":1600}}`), 0o600); err != nil {
			return 1
		}
	}
	return code
}

// TestAnswersCopy checks that the copy is read only if the query has a result.
func TestAnswersCopy(t *testing.T) {
	for _, tt := range []struct {
		as   string
		code int
		unit string
	}{{"0", 0, `"ms"`}, {"3", 3, `"ms"`}, {"4", 4, ""}} {
		d, written := written(t, tt.as)
		a, code, err := d.queryWithCopy(t.Context(), written)
		if err != nil || int(code) != tt.code || string(a["unit"]) != tt.unit || (a == nil) != (tt.unit == "") {
			t.Errorf("exit code %s: %v, %d, %v; want unit %s", tt.as, a, code, err, tt.unit)
		}
	}
	d, written := written(t, "0")
	d.Binary = "absent"
	if a, _, err := d.queryWithCopy(t.Context(), written); a != nil || err == nil {
		t.Errorf("without a program: %v, %v", a, err)
	}
}
