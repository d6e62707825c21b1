package bench

import (
	"fmt"
	"slices"

	"statnet/roles/querier/report/chart"
)

// plot returns an SVG of latency and CPU time against the number of gateways.
func (r *Report) plot() string {
	time := chart.Curves{Title: fmt.Sprintf("Mean heart rate over %s heartbeats per gateway", thousands(r.Rows)),
		XLabel: "gateways", YLabel: "ms, median"}
	for _, phase := range append([]string{"total"}, Phases...) {
		time.Curves = append(time.Curves, r.curve(phase, func(s Size) float64 { return s.Median[phase] }))
	}
	for _, p := range r.Published {
		if p.Gateways > 0 {
			time.Curves = append(time.Curves, chart.Curve{Name: p.What + " (published)", Quoted: true, Points: []chart.Point{{X: float64(p.Gateways), Y: p.MS}}})
		}
	}
	cpu := chart.Curves{Title: "CPU time per node and query", XLabel: "gateways", YLabel: "ms"}
	for _, role := range roles {
		cpu.Curves = append(cpu.Curves, r.curve(role.label, func(s Size) float64 { return s.Processor[role.name] }))
	}
	notes := []string{fmt.Sprintf("%d servers, %d verifiers; all nodes on one machine with %d cores, with TLS; without proofs. Both axes are logarithmic.", r.Servers, r.Verifiers, r.Machine.Cores),
		quoted + ":"}
	for _, p := range r.Published {
		notes = append(notes, "– "+p.String())
	}
	return chart.CurvesSheet(notes, fitAxes(time), fitAxes(cpu))
}

// curve returns value for every size. It skips zeros, which a logarithmic axis
// cannot show.
func (r *Report) curve(name string, value func(Size) float64) chart.Curve {
	c := chart.Curve{Name: name}
	for _, s := range r.Sizes {
		if v := value(s); v > 0 {
			c.Points = append(c.Points, chart.Point{X: float64(s.Gateways), Y: v})
		}
	}
	return c
}

// fitAxes returns p with axes that cover its curves.
func fitAxes(p chart.Curves) chart.Curves {
	var x, y []float64
	for _, c := range p.Curves {
		for _, q := range c.Points {
			x, y = append(x, q.X), append(y, q.Y)
		}
	}
	if len(y) > 0 {
		y = append(y, 1.1*slices.Max(y)) // keep the points off the upper edge
	}
	p.X, p.Y = chart.Around(x...), chart.Around(y...)
	return p
}

func thousands(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", thousands(n/1000), n%1000)
}
