package network

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/must"
)

// BenchmarkQuery reports the CPU time of one query, summed over all nodes. To compare two builds,
// run them in turn on the same machine.
func BenchmarkQuery(b *testing.B) {
	for _, gateways := range []int{10, 40} {
		b.Run(fmt.Sprint("gateways=", gateways), func(b *testing.B) {
			n := Start(b, Options{Gateways: gateways, Patients: gateways, Timeout: 2 * time.Minute})
			before := cpu(b)
			for b.Loop() {
				_, err := n.Ask(b.Context(), n.Request(stat.Mean, stat.RR))
				must.OK(b, err)
			}
			b.ReportMetric((cpu(b)-before).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}

// cpu returns the user and system CPU time that this process has used.
func cpu(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	must.OK(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
