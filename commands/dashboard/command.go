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
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
)

// Command returns the command `statnet dashboard`.
func Command() *cobra.Command {
	var port uint16
	var browser, opens, isDesk bool
	cmd := &cobra.Command{
		Use:   "dashboard",
		Short: "Run queries and monitor patients in a web browser",
		Long: `Serves a dashboard on 127.0.0.1: your patients by urgency, a form for queries, earlier results, and the state of every
gateway and patch. Results are verified and decrypted on this computer, as by statnet query, and do not leave it.
The printed address works once, for one browser. If that browser was closed, open http://127.0.0.1 with the same port:
a new address is then printed here. Ctrl-C stops the dashboard; a running query continues, and its result can be fetched
later. Operators get only the page Ward, on which they admit, move and discharge patients.

On Linux, the package's icon runs statnet dashboard --open. That signs the browser in to a doctor's dashboard, and
starts it if necessary. For the staff of statnet up --desk it opens the ward's desk. It shows a failure as a page.`,
		Example: `  statnet dashboard
  statnet dashboard --open
  statnet dashboard --port 7080 --browser=false`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case (opens || isDesk) && runtime.GOOS != "linux":
				return cli.Usagef("statnet dashboard", "--open: works only on Linux")
			case opens && !browser:
				return cli.Usagef("statnet dashboard --help", "--open and --browser=false: --open always opens the browser; omit one of them")
			case opens:
				return newLauncher(cmd.Flags(), port).run(cmd.Context())
			case isDesk:
				return serveDesk(cmd.Context(), cmd.Flags(), port)
			}
			return serveInTerminal(cmd, port, browser)
		},
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "port on 127.0.0.1; 0 is any free one")
	cmd.Flags().BoolVar(&browser, "browser", true, "open the browser, if this is a terminal")
	cmd.Flags().BoolVar(&opens, "open", false, "do what the icon does: open your dashboard or the ward's desk in the browser (Linux)")
	cmd.Flags().BoolVar(&isDesk, "desk", false, "run as the service of statnet up --desk")
	cmd.Flags().Lookup("desk").Hidden = true
	return cmd
}

// instance is a dashboard that listens, and does not serve yet.
type instance struct {
	server   *server
	node     *node.Node
	listener net.Listener
}

// listen opens the node that the flags name, with its copy of the ledger in the given file. The dashboard announces
// no address. The caller must close it.
func listen(ctx context.Context, flags *pflag.FlagSet, port uint16, ledger string, roles ...string) (*instance, error) {
	n, _, err := node.Reader{File: ledger, Early: true}.FromFlags(ctx, flags, roles...)
	if err != nil {
		return nil, err
	}
	lis, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		_ = n.Close()
		return nil, cli.Usagef("statnet dashboard --help", "--port %d: %v; 0 finds a free one", port, err)
	}
	s, err := newServer(n, ledger, lis.Addr().String(), func(string) {})
	if err != nil {
		_, _ = lis.Close(), n.Close()
		return nil, n.Explain(err)
	}
	return &instance{s, n, withdrawingListener{lis, s}}, nil
}

func (i *instance) close() {
	_ = i.listener.Close()
	_ = i.server.workspace.ledger.Close()
	_ = i.node.Close()
}

// serve serves the pages until ctx ends. The tasks run meanwhile, and the error of one ends the dashboard.
func (i *instance) serve(ctx context.Context, tasks ...func(context.Context) error) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return i.server.Run(ctx, i.listener) })
	eg.Go(func() error { followCertificate(ctx, i.node); return nil })
	for _, task := range tasks {
		eg.Go(func() error { return task(ctx) })
	}
	return eg.Wait()
}

// followCertificate adopts each certificate that an operator's issuer renews. Every other dashboard renews its own.
func followCertificate(ctx context.Context, n *node.Node) {
	for n.Config.Issuer.On() && clock.Sleep(ctx, time.Minute) {
		n.AdoptRenewedCertificate()
	}
}

// serveInTerminal serves a dashboard that prints its addresses.
func serveInTerminal(cmd *cobra.Command, port uint16, browser bool) error {
	i, err := listen(cmd.Context(), cmd.Flags(), port, node.DashboardFile, config.RoleQuerier, config.RoleOperator)
	if err != nil {
		return err
	}
	defer i.close()
	s := i.server
	s.announce = func(address string) { fmt.Fprintf(cmd.OutOrStdout(), "open %s\n", address) }
	if runtime.GOOS == "linux" {
		if err := s.publishAddress(ownAddressFile(i.node.Config)); err != nil {
			s.log.Warn("the icon cannot open this dashboard", "err", err)
		}
	}
	address := s.entrance()
	if browser && cli.IsTerminal(cmd.ErrOrStderr()) {
		openBrowser(filepath.Join(i.node.Config.DataDir, "dashboard.html"), address)
	}
	return i.serve(cmd.Context(), func(ctx context.Context) error {
		pointToToday(ctx, cmd.ErrOrStderr(), i.node)
		return nil
	})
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
