package dashboard

import (
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
)

// Command returns the command `statnet dashboard`.
func Command() *cobra.Command {
	var port uint16
	var browser bool
	cmd := &cobra.Command{
		Use:   "dashboard",
		Short: "Run queries and monitor patients in a web browser",
		Long: `Serves a dashboard on 127.0.0.1: your patients by urgency, a form for queries, earlier results, and the state of every
gateway and patch. Results are verified and decrypted on this computer, as by statnet query, and do not leave it.
The printed address works once, for one browser. If that browser was closed, open http://127.0.0.1 with the same port:
a new address is then printed here. Ctrl-C stops the dashboard; a running query continues, and its result can be fetched
later. Operators see only the gateways and patches.`,
		Example: `  statnet dashboard
  statnet dashboard --port 7080 --browser=false`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, _, err := node.FromFlagsEarly(cmd.Context(), cmd.Flags(), ledgerFile, config.RoleQuerier, config.RoleOperator)
			if err != nil {
				return err
			}
			defer n.Close()
			lis, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				return cli.Usagef("statnet dashboard --help", "--port %d: %v; 0 finds a free one", port, err)
			}
			defer lis.Close()
			s, err := newServer(n, lis.Addr().String(), func(address string) { fmt.Fprintf(cmd.OutOrStdout(), "open %s\n", address) })
			if err != nil {
				return n.Explain(err)
			}
			defer s.desk.ledger.Close()
			address := s.entrance()
			var advising sync.WaitGroup // the page does not wait for a long read
			defer advising.Wait()
			ctx, cancel := context.WithCancel(cmd.Context())
			defer cancel()
			advising.Go(func() { pointToToday(ctx, cmd.ErrOrStderr(), n) })
			if browser && cli.IsTerminal(cmd.ErrOrStderr()) {
				openBrowser(filepath.Join(n.Config.DataDir, "dashboard.html"), address)
			}
			return s.Run(cmd.Context(), lis)
		},
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "port on 127.0.0.1; 0 is any free one")
	cmd.Flags().BoolVar(&browser, "browser", true, "open the browser, if this is a terminal")
	return cmd
}

// pointToToday tells the operator of a ward's computer how to reach a doctor's pages, unless the verifiers are slow to say who they are.
func pointToToday(ctx context.Context, out io.Writer, n *node.Node) {
	dir := nodeconfig.WardOf(n.Config.Dir)
	if dir == "" || n.Config.Role != config.RoleOperator {
		return
	}
	if w, err := node.FetchWardWithin(ctx, dir, 3*time.Second); err == nil {
		fmt.Fprintf(out, "This is the operator's page. For a doctor's page Today: %s\n", strings.Join(w.AsQuerier("statnet dashboard"), ", or "))
	}
}

// openBrowser opens the browser at address. The address grants access, and other users of the computer can
// see a command's arguments. The browser therefore gets a redirecting file that only its user can
// read.
func openBrowser(file, address string) {
	page := fmt.Sprintf("<!doctype html><meta charset=utf-8><meta http-equiv=refresh content=\"0;url=%s\"><title>statnet</title>", address)
	if disk.WriteFile(file, []byte(page)) != nil {
		return // the address is also printed
	}
	command := []string{"xdg-open"}
	switch runtime.GOOS {
	case "darwin":
		command = []string{"open"}
	case "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	if c := exec.Command(command[0], append(command[1:], file)...); c.Start() == nil {
		go func() { _ = c.Wait() }()
	}
}
