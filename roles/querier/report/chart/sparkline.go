package chart

import (
	"fmt"
	"html/template"
	"slices"
)

// Sparkline draws a small line through values, oldest first.
func Sparkline(values []float64) template.HTML {
	if len(values) < 2 {
		return ""
	}
	const w, h = 120, 28
	c := &canvas{w: w}
	low, high := slices.Min(values), slices.Max(values)
	var points []Point
	for i, v := range values {
		y := h / 2.0
		if high > low {
			y = h - 4 - (h-8)*(v-low)/(high-low)
		}
		points = append(points, Point{4 + (w-8)*float64(i)/float64(len(values)-1), y})
	}
	c.path("polyline", "line", points)
	last := points[len(points)-1]
	fmt.Fprintf(&c.b, `<circle cx="%s" cy="%s" r="3.4" class="dot"/>`, num(last.X), num(last.Y))
	return template.HTML(fmt.Sprintf(`<svg class="trend" viewBox="0 0 %d %d" aria-hidden="true">%s</svg>`, w, h, c.b.String()))
}
