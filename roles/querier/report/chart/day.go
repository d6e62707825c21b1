package chart

import (
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"time"
)

// Hour is one hour of a profile. Known is false if it has no heart rate.
type Hour struct {
	From  time.Time `json:"From"`
	Mean  float64   `json:"Mean"` // 1/min
	Low   float64   `json:"Low"`  // one standard deviation of the intervals below Mean; Mean if it is not known
	High  float64   `json:"High"` // likewise above
	Known bool      `json:"Known"`

	// Five-minute epochs, of one patient only.
	Epochs     int `json:"Epochs"`
	Analysable int `json:"Analysable"`
	Irregular  int `json:"Irregular"`
}

// Length returns the number of hours that each element spans.
func Length(hours []Hour) int {
	if len(hours) < 2 {
		return 1
	}
	return max(1, int(hours[1].From.Sub(hours[0].From).Hours()))
}

// Profile draws the heart rate of consecutive hours. Dates are those of the hours' zone;
// the night is from 22 to 6.
func Profile(hours []Hour) template.HTML { return drawHours("Heart rate, beats per minute", hours) }

// AcceptedProfile is like [Profile] for hours whose rates omit the rejected beats.
func AcceptedProfile(hours []Hour) template.HTML {
	return drawHours("Rate of the accepted beats, per minute", hours)
}

func drawHours(title string, hours []Hour) template.HTML {
	known, sum := 0, 0.0
	for _, h := range hours {
		if h.Known {
			known, sum = known+1, sum+h.Mean
		}
	}
	label := fmt.Sprintf("%s: nothing is known of these %d hours.", title, len(hours))
	if known > 0 {
		label = fmt.Sprintf("%s: %d of %d hours known, on average %.0f. The table below has every hour.", title, known, len(hours), sum/float64(known))
	}
	return twice(label, Wide, func(c *canvas) float64 {
		p := &profile{canvas: c, hours: hours, top: 24, height: 120, scale: usualScale}
		for _, h := range hours {
			if h.Known {
				p.scale = p.scale.including(h.Mean).including(h.Low).including(h.High)
			}
		}
		legend := "hourly mean"
		if n := Length(hours); n > 1 {
			legend = fmt.Sprintf("mean of %d hours", n)
		}
		if slices.ContainsFunc(hours, func(h Hour) bool { return h.High > h.Mean }) {
			legend += ", and one standard deviation"
		}
		if c.narrow {
			p.top = 38
		}
		p.bottom = p.top + p.height
		p.step = (c.w - 38) / float64(max(len(hours), 1))
		c.text(0, 12, start, "b", title)
		if c.narrow {
			c.text(0, 27, start, "", legend)
		} else {
			c.text(c.w, 12, end, "", legend)
		}
		p.grid()
		p.hearts()
		p.rhythm()
		p.clock()
		return p.bottom + 34
	})
}

type profile struct {
	*canvas
	hours             []Hour
	scale             scale
	top, height, step float64
	bottom            float64 // where the clock begins
}

func (p *profile) x(i float64) float64 { return 30 + i*p.step }

func (p *profile) y(rate float64) float64 {
	return p.top + p.height*p.scale.depth(rate)
}

func (p *profile) grid() {
	for i, h := range p.hours {
		if o := h.From.Hour(); o >= 22 || o < 6 {
			p.rect(p.x(float64(i)), p.top, p.step, p.height, "night")
		}
	}
	for _, rate := range p.scale.ticks(p.height) {
		class := "grid"
		if rate == 50 || rate == 100 {
			class = "edge"
		}
		p.line(p.x(0), p.y(rate), p.x(float64(len(p.hours))), p.y(rate), class)
		p.text(24, p.y(rate)+4, end, "", fmt.Sprintf("%.0f", rate))
	}
}

// hearts draws the heart rate of each hour, without interpolating across gaps.
func (p *profile) hearts() {
	var run []Point
	flush := func() {
		if len(run) > 1 {
			p.path("polyline", "line", run)
		}
		run = nil
	}
	for i, h := range p.hours {
		if !h.Known || h.High <= h.Low {
			continue
		}
		p.rect(p.x(float64(i)+.22), p.y(h.High), p.step*.56, max(p.y(h.Low)-p.y(h.High), 2), "pale")
	}
	for i, h := range p.hours {
		if !h.Known {
			flush()
			continue
		}
		run = append(run, Point{p.x(float64(i) + .5), p.y(h.Mean)})
	}
	flush()
	isKnown := func(i int) bool { return i >= 0 && i < len(p.hours) && p.hours[i].Known }
	for i, h := range p.hours {
		isAlone := !isKnown(i-1) && !isKnown(i+1)
		if h.Known && (isAlone || p.step > 8) { // closer dots would cover the line
			fmt.Fprintf(&p.b, `<circle cx="%s" cy="%s" r="2" class="dot"/>`, num(p.x(float64(i)+.5)), num(p.y(h.Mean)))
		}
	}
}

// rhythm draws under the heart rate how many epochs of each hour were irregular.
func (p *profile) rhythm() {
	if !slices.ContainsFunc(p.hours, func(h Hour) bool { return h.Epochs > 0 }) {
		return
	}
	const lane = 40
	const legend = "orange: irregular; grey: regular; empty: not analysable"
	top := p.bottom + 34
	p.text(0, top-10, start, "b", "Irregular five-minute epochs")
	if p.narrow {
		top += 15
		p.text(0, top-10, start, "", legend)
	} else {
		p.text(p.w, top-10, end, "", legend)
	}
	for i, h := range p.hours {
		if h.Epochs == 0 {
			continue
		}
		x, w, unit := p.x(float64(i)+.1), p.step*.8, float64(lane)/float64(h.Epochs)
		p.rect(x, top+lane-unit*float64(h.Analysable), w, unit*float64(h.Analysable), "cell")
		if h.Irregular > 0 {
			p.rect(x, top+lane-unit*float64(h.Irregular), w, unit*float64(h.Irregular), "irr")
			if p.step > 16 {
				p.text(x+w/2, top+lane-4, middle, "k", strconv.Itoa(h.Irregular))
			}
		}
	}
	p.bottom = top + lane
}

// clock writes under the chart as many hours and dates as have room. A date begins at its day.
func (p *profile) clock() {
	const hourRoom, letterWidth = 45, 6.5
	each := Length(p.hours)
	perHour, every := p.step/float64(each), 0
	for _, n := range []int{12, 6, 4, 2, 1} {
		if float64(n)*perHour >= hourRoom {
			every = n
		}
	}
	layout, free := "Mon 2 Jan", 0.0
	if 24*perHour < 11*letterWidth && len(p.hours)*each <= 8*24 { // a week's weekdays say more than its month
		layout = "Mon 2"
	}
	for i := range len(p.hours) * each {
		t, x := p.hours[i/each].From.Add(time.Duration(i%each)*time.Hour), p.x(float64(i)/float64(each))
		isMidnight, hasLabel := t.Hour() == 0, every > 0 && t.Hour()%every == 0
		if hasLabel || isMidnight {
			p.line(x, p.bottom, x, p.bottom+4, "grid")
		}
		if hasLabel {
			p.text(x, p.bottom+16, middle, "k", t.Format("15"))
		}
		date := t.Format(layout)
		width := float64(len(date)) * letterWidth
		beginsDay := isMidnight || i == 0 && float64(24-t.Hour())*perHour >= width
		if beginsDay && x >= free && x+width <= p.w {
			p.text(x, p.bottom+30, start, "", date)
			free = x + width
		}
	}
}
