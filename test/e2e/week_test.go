//go:build e2e && linux

package e2e

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkWeek measures a querier that opens a week's trend, with ECG, of 25 and of 100 patients, in a cluster
// without proofs. It reports medians, so run it with -benchtime 5x. If $STATNET_BENCH_BASELINE names another
// binary, that one gets a cluster with the same data, and the two take turns. A cluster takes 3 GB, and is
// kept for the next run in $STATNET_BENCH_DIR, if that is set.
//
// The query holds one gateway's answer, and about 80 kB of compressed trend for each patient, so its
// memory rises if fewer gateways have the same patients.
func BenchmarkWeek(b *testing.B) {
	level.SkipUnlessLong(b, "70 million heartbeats")
	dir := cmp.Or(os.Getenv("STATNET_BENCH_DIR"), b.TempDir())
	homes := []*home{startHome(b, dir, "this", harness.Binary, homePatients)}
	if baseline := os.Getenv("STATNET_BENCH_BASELINE"); baseline != "" {
		homes = append(homes, startHome(b, dir, "baseline", baseline, homePatients))
	}
	for _, patients := range []int{25, homePatients} {
		measure := func(name string, work func(*home, *testing.B)) {
			b.Run(fmt.Sprint(patients, "/", name), func(b *testing.B) {
				for _, h := range homes {
					if h.patients = patients; name != "query" && h.stored != patients {
						h.query(b)
					}
					clear(h.samples)
				}
				for b.Loop() {
					for _, h := range homes {
						work(h, b)
					}
				}
				for _, h := range homes {
					h.reportMedians(b)
				}
			})
		}
		measure("query", (*home).query)
		measure("pages", func(h *home, b *testing.B) { h.browse(b, "", "?again", "patients/p-0005", "answers", "ward") })
		measure("downloads", func(h *home, b *testing.B) {
			at := "answers/" + h.id
			h.browse(b, at+"/report.html", at+"/report.csv", at+"/fhir.json", at+"/receipt.tar")
		})
		measure("verify", func(h *home, b *testing.B) {
			h.measure(b, "ledger", "verify", filepath.Join(h.queries(), h.id, "receipt.tar"))
		})
		for _, format := range []string{"json", "yaml", "csv"} {
			measure(format, func(h *home, b *testing.B) { h.measure(b, "report", h.id, "--output", format) })
		}
		for _, file := range []string{"report.html", "fhir.json"} {
			measure(file, func(h *home, b *testing.B) {
				h.measure(b, "report", h.id, "--report", filepath.Join(h.Dir, file), "--receipt", filepath.Join(h.Dir, "receipt.tar"))
			})
		}
	}
}

// BenchmarkToday measures a dashboard on which the doctor of 30 patients presses "7 days" on the page Today. She may
// not see the ECG of one of them, so that takes two queries.
func BenchmarkToday(b *testing.B) {
	level.SkipUnlessLong(b, "20 million heartbeats")
	const patients = 30
	h := startHome(b, b.TempDir(), "this", harness.Binary, patients)
	h.patients = patients
	h.query(b) // waits for the gateways
	harness.Succeeds(b, "policy", "revoke", "dr-a", "--patient", "p-0002", "--stat", "ecg", "--yes",
		"--officer-key", filepath.Join(h.Dir, "officers", "dpo-1.key"), "--config", h.File("op-1"))
	first := h.openDashboard(b)
	testkit.Eventually(b, "the dashboard knows the new policy", func() bool { return strings.Contains(first.queryWeek(), "joins 2 results") })
	first.close()
	clear(h.samples)
	for b.Loop() {
		must.OK(b, os.RemoveAll(h.queries()))
		d := h.openDashboard(b)
		began := time.Now()
		page := d.queryWeek()
		h.add("press-to-page-s", time.Since(began).Seconds())
		must.Equal(b, strings.Count(page, `<article class="who">`), patients)
		must.Contains(b, page, "joins 2 results")
		must.Lacks(b, page, "no result")
		d.timePages("?again", "patients/p-0005")
		d.close()
	}
	h.reportMedians(b)
}

// home is the running cluster of one build.
type home struct {
	*harness.Cluster
	name     string
	window   []string // flags
	patients int      // of the next query
	stored   int      // patients of the one stored query
	id       string   // of that query
	samples  map[string][]float64
}

func startHome(b *testing.B, dir, name, build string, patients int) *home {
	h := &home{Cluster: harness.NewCluster(b, filepath.Join(dir, "week-"+name), build), name: name, samples: map[string][]float64{}}
	file := filepath.Join(h.Dir, "window")
	if _, err := os.Stat(file); err != nil {
		window, to := harness.Latest(7 * 24 * time.Hour)
		writeHome(b, build, h.Dir, patients, to)
		testkit.Write(b, file, strings.Join(window, " "))
	}
	h.window = strings.Fields(string(testkit.Read(b, file)))
	h.Start("v1", "v2", "v3", "v4", "s1", "s2", "s3")
	for g := range patients / patientsPerGateway {
		h.Start(fmt.Sprint("gw-", g+1))
	}
	return h
}

func (h *home) queries() string { return filepath.Join(h.Dir, "dr-a", "data", "queries") }

func (h *home) add(unit string, value float64) { h.samples[unit] = append(h.samples[unit], value) }

func (h *home) reportMedians(b *testing.B) {
	b.ReportMetric(0, "ns/op")
	for unit := range maps.Keys(h.samples) {
		slices.Sort(h.samples[unit])
		b.ReportMetric(h.samples[unit][len(h.samples[unit])/2], unit+"/"+h.name)
	}
}

// command returns a command of the querier, with the garbage collector's defaults.
func (h *home) command(b *testing.B, args ...string) *exec.Cmd {
	debug.FreeOSMemory()
	must.OK(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)) // a child's peak memory starts at its parent's
	cmd := exec.CommandContext(b.Context(), h.Fleet.Binary, append(args, "--config", h.File("dr-a"))...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOGC=", "GOMEMLIMIT="), os.Stderr
	return cmd
}

func (h *home) addUsage(p *os.ProcessState) {
	h.add("peak-MB", float64(p.SysUsage().(*syscall.Rusage).Maxrss)*1024/1e6)
	h.add("CPU-s", (p.UserTime() + p.SystemTime()).Seconds())
}

func (h *home) measure(b *testing.B, args ...string) {
	cmd := h.command(b, args...)
	began := time.Now()
	err := cmd.Run()
	if isUnconfirmed := args[0] == "ledger" && cmd.ProcessState.ExitCode() == 3; !isUnconfirmed { // the cluster has no proofs
		must.OK(b, err)
	}
	h.add("s", time.Since(began).Seconds())
	h.addUsage(cmd.ProcessState)
}

// query replaces the stored query by a new one.
func (h *home) query(b *testing.B) {
	must.OK(b, os.RemoveAll(h.queries()))
	args := append([]string{"query", "--stat", "course", "--ecg", "--timeout", "3m"}, h.window...)
	for n := range h.patients {
		args = append(args, "--patient", fmt.Sprintf("p-%04d", n+1))
	}
	h.measure(b, args...)
	files, err := filepath.Glob(filepath.Join(h.queries(), "*", "*"))
	must.OK(b, err)
	h.id, h.stored = filepath.Base(filepath.Dir(files[0])), h.patients
	var others float64
	for _, file := range files {
		info, err := os.Stat(file)
		must.OK(b, err)
		if size := float64(info.Size()) / 1e6; info.Name() == "receipt.tar" {
			h.add("receipt-MB", size)
		} else {
			others += size
		}
	}
	h.add("stored-MB", others)
}

// browse starts a dashboard and times its pages, in order.
func (h *home) browse(b *testing.B, pages ...string) {
	d := h.openDashboard(b)
	d.timePages(pages...)
	d.close()
}

// homeDashboard is a running dashboard with a browser that has signed in.
type homeDashboard struct {
	*testing.B
	home   *home
	cmd    *exec.Cmd
	client *http.Client
	base   string // of the pages' addresses
}

func (h *home) openDashboard(b *testing.B) *homeDashboard {
	d := &homeDashboard{B: b, home: h, cmd: h.command(b, "dashboard", "--browser=false")}
	out, err := d.cmd.StdoutPipe()
	must.OK(b, err)
	must.OK(b, d.cmd.Start())
	var entrance string
	_, err = fmt.Fscanf(out, "open %s\n", &entrance)
	must.OK(b, err)
	jar, err := cookiejar.New(nil)
	must.OK(b, err)
	d.client = &http.Client{Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	d.base = d.send(http.MethodGet, entrance, http.StatusSeeOther, nil, io.Discard)
	return d
}

// send requests a page, copies it to body, and returns the address to which it redirects.
func (d *homeDashboard) send(method, page string, want int, form url.Values, body io.Writer) (location string) {
	r, err := http.NewRequestWithContext(d.Context(), method, d.base+page, strings.NewReader(form.Encode()))
	must.OK(d, err)
	r.Header.Set("User-Agent", "Mozilla/5.0")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := d.client.Do(r)
	must.OK(d, err)
	defer response.Body.Close()
	must.Equal(d, response.StatusCode, want)
	_, err = io.Copy(body, response.Body)
	must.OK(d, err)
	return "http://" + r.Host + response.Header.Get("Location")
}

func (d *homeDashboard) read(page string) string {
	var text strings.Builder
	d.send(http.MethodGet, page, http.StatusOK, nil, &text)
	return text.String()
}

// queryWeek presses "7 days" on the page Today, and returns that page once the queries have ended.
func (d *homeDashboard) queryWeek() string {
	d.send(http.MethodPost, "today", http.StatusSeeOther, url.Values{"window": {"168h"}}, io.Discard)
	testkit.Eventually(d, "the queries have ended", func() bool { return !strings.Contains(d.read("progress"), `class="steps"`) })
	return d.read("")
}

func (d *homeDashboard) timePages(pages ...string) {
	for _, page := range pages {
		began := time.Now()
		d.send(http.MethodGet, page, http.StatusOK, nil, io.Discard)
		d.home.add(filepath.Base(cmp.Or(strings.TrimPrefix(page, "?"), "today"))+"-ms", time.Since(began).Seconds()*1000)
	}
}

func (d *homeDashboard) close() {
	must.OK(d, d.cmd.Process.Signal(syscall.SIGTERM))
	_ = d.cmd.Wait() // the exit code only reports the signal
	d.home.addUsage(d.cmd.ProcessState)
}
