// Package metrics serves a node's metrics in the OpenMetrics format, at /metrics on a loopback
// address.
//
//	role's own metrics ──func() []Sample──▶ Serve ──HTTP, 127.0.0.1──▶ scraper
//
// Metrics describe only the machinery: sizes, ages, links and disks. No value or label may
// reveal a heartbeat, a sum, a key or a patient. Only users of the same machine can read them.
package metrics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"statnet/internal/cli"
)

// Prefix starts every metric name.
const Prefix = "statnet_"

// Sample is the value of one metric at the time of a scrape.
type Sample struct {
	Name    string // without Prefix; base units (seconds, bytes), counters end in _total
	Help    string
	Counter bool // only grows while the process runs
	Value   float64
	Label   string // name of the one label, "" for none: gateway, verifier
	Of      string // its value: an id of the roster
}

// Bool returns 1 for true and 0 for false.
func Bool(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// collector gathers samples at every scrape. It is an unchecked collector in the library's
// terms, because a new link adds a label value.
type collector func() []Sample

// Describe implements prometheus.Collector; it describes nothing.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	for _, s := range c() {
		var labels, values []string
		if s.Label != "" {
			labels, values = []string{s.Label}, []string{s.Of}
		}
		kind := prometheus.GaugeValue
		if s.Counter {
			kind = prometheus.CounterValue
		}
		m, err := prometheus.NewConstMetric(prometheus.NewDesc(Prefix+s.Name, s.Help, labels, nil), kind, s.Value, values...)
		if err != nil {
			m = prometheus.NewInvalidMetric(prometheus.NewDesc(Prefix+"invalid", "a metric that could not be encoded", nil, nil), err)
		}
		out <- m
	}
}

// Limits of the listener, which serves a single scraper every few seconds.
const (
	readLimit = 5 * time.Second
	maxHeader = 16 << 10
)

// Listen opens the `metrics` address of node.yaml. It refuses any address other than loopback,
// independently of the configuration's own validation.
func Listen(address string) (net.Listener, error) {
	at, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	if !at.IP.IsLoopback() {
		return nil, fmt.Errorf("metrics: %s is not a loopback address, e.g. metrics: 127.0.0.1:7300", address)
	}
	lis, err := net.ListenTCP("tcp", at)
	if err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	return lis, nil
}

// Serve serves GET /metrics on lis until ctx is done, and then closes lis. It reports the
// samples from collect, which must be safe for concurrent use, and the runtime's metrics. Each
// metric is labelled with the node's path, such as verifier/v1, because every node has the same
// loopback address.
func Serve(ctx context.Context, lis net.Listener, node string, collect func() []Sample, log *slog.Logger) error {
	all := prometheus.NewRegistry()
	reg := prometheus.WrapRegistererWith(prometheus.Labels{"node": node}, all)
	reg.MustRegister(collector(collect), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	build := Sample{Name: "build_info", Help: "version of the program", Value: 1, Label: "version", Of: cli.Version()}
	reg.MustRegister(collector(func() []Sample { return []Sample{build} }))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(all, promhttp.HandlerOpts{
		EnableOpenMetrics: true, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn), MaxRequestsInFlight: 4, Timeout: readLimit,
	}))
	srv := &http.Server{
		Handler: localOnly(mux), ReadTimeout: readLimit, WriteTimeout: 2 * readLimit, IdleTimeout: time.Minute, MaxHeaderBytes: maxHeader,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	stop := context.AfterFunc(ctx, func() { _ = srv.Close() })
	defer stop()
	if err := srv.Serve(lis); err != nil && !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("metrics: %w", err)
	}
	return nil
}

// localOnly refuses requests for any other host name. This prevents DNS rebinding, by which a
// web page could read the metrics through a name that resolves to 127.0.0.1.
func localOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			http.Error(w, "metrics are for this machine", http.StatusForbidden)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}
