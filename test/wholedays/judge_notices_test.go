//go:build e2e && linux && amd64

package wholedays

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// The rules in this file are those of docs/reference/notices.md, for the options in the plan.

// noticeDelay is how long a notice may take after its wait: a report is current for five minutes,
// the watch looks once a minute, and the rooms follow the plan a moment late.
const noticeDelay = 7 * time.Minute

// silence is a time in which an admitted patient is not recorded. Its state is the first cause.
type silence period

// wait returns how long the nurses' watch waits before it reports the silence.
func (s silence) wait() time.Duration {
	began := s.From.In(local)
	evening := time.Date(began.Year(), began.Month(), began.Day(), 20, 0, 0, 0, local)
	isByDay := began.Hour() >= 7 && began.Before(evening)
	switch {
	case s.State == unpowered:
		return 15 * time.Minute
	case s.State == away && isByDay:
		return max(30*time.Minute, min(2*time.Hour, evening.Sub(began)))
	}
	return 30 * time.Minute
}

// noticeTime returns when the silence has its notice, if it lasts long enough.
func (s silence) noticeTime() span {
	end := s.From.Add(s.wait())
	return span{end.Add(-time.Minute), end.Add(noticeDelay)}
}

func (d *diary) silences() (all []silence) {
	for _, periods := range d.Wear {
		for i, p := range periods {
			switch {
			case p.isWorn():
			case i > 0 && !periods[i-1].isWorn():
				all[len(all)-1].To = p.To
			default:
				all = append(all, silence(p))
			}
		}
	}
	return all
}

// postsTo returns the POSTs to a URL that have a text, until the end of the plan.
func (d *diary) postsTo(url, text string) (all []post) {
	for _, p := range d.Posts {
		if p.To == url && strings.Contains(p.Text, text) && p.At.Before(d.End) {
			all = append(all, p)
		}
	}
	return all
}

func (d *diary) urgentPostsTo(url, text string) []post {
	return slices.DeleteFunc(d.postsTo(url, text), func(p post) bool { return !p.IsUrgent })
}

func countIn(s span, posts []post) (n int) {
	for _, p := range posts {
		if s.has(p.At) {
			n++
		}
	}
	return n
}

func (d *diary) judgeSilences(t *testing.T) {
	silences, long := d.silences(), 0
	for _, s := range silences {
		if !s.To.After(s.noticeTime().To) {
			continue
		}
		long++
		if n := countIn(s.noticeTime(), d.urgentPostsTo("nurses", s.Device)); n != 1 {
			t.Errorf("%s: %s (%s) has %d urgent notices after %v, want 1", when(s.From), s.Device, s.State, n, s.wait())
		}
	}
	if long == 0 {
		t.Error("no silence has outlasted its wait")
	}
	for _, p := range d.urgentPostsTo("nurses", "") {
		hasCause := slices.ContainsFunc(silences, func(s silence) bool {
			isDue := s.noticeTime().has(p.At) && p.At.Before(s.To.Add(noticeDelay))
			return isDue && strings.Contains(p.Text, s.Device)
		})
		if !hasCause {
			t.Errorf("%s: no silence has outlasted its wait, but the nurses read: %s", when(p.At), p.Text)
		}
	}
}

func (d *diary) judgeFindings(t *testing.T) {
	const finding = "new finding"
	var due []span
	for _, periods := range d.Wear {
		for _, p := range periods {
			if p.State == slow {
				due = append(due, span{p.From, p.From.Add(25 * time.Minute)})
			}
		}
	}
	if len(due) == 0 {
		t.Error("no patient has had a slow rate")
	}
	for _, s := range due {
		if n := countIn(s, d.urgentPostsTo("doctor", finding)); n != 1 && s.To.Before(d.End) {
			t.Errorf("%s: the slow rate has %d urgent notices, want 1", when(s.From), n)
		}
	}
	for _, p := range d.urgentPostsTo("doctor", "") {
		hasCause := d.isNearOutage(p.At, recovery) // patients are not watched
		if strings.Contains(p.Text, finding) {
			hasCause = slices.ContainsFunc(due, func(s span) bool { return s.has(p.At) })
		}
		if !hasCause {
			t.Errorf("%s: without a cause, the doctor reads: %s", when(p.At), p.Text)
		}
	}
}

func (d *diary) judgeSummaries(t *testing.T) {
	first := start.In(local)
	for _, url := range []string{"nurses", "doctor"} {
		summaries := d.postsTo(url, "Daily summary")
		for day := first.Day(); ; day++ {
			morning := time.Date(first.Year(), first.Month(), day, 8, 0, 0, 0, local)
			due := span{morning, morning.Add(16 * time.Minute)}
			if due.To.After(d.End) {
				break
			}
			if n := countIn(due, summaries); n != 1 {
				t.Errorf("%s: %s has got %d summaries, want 1", when(morning), url, n)
			}
			if n := countIn(span{due.To, morning.AddDate(0, 0, 1)}, summaries); n != 0 {
				t.Errorf("%s: %s has got %d further summaries", when(morning), url, n)
			}
		}
	}
}

func (d *diary) judgePings(t *testing.T) {
	for _, url := range []string{"alive-nurses", "alive-watch"} {
		last := d.Begin
		for _, p := range append(d.postsTo(url, ""), post{At: d.End}) {
			if pause := p.At.Sub(last); pause > 32*time.Minute && !d.isNearOutage(p.At, time.Hour) {
				t.Errorf("%s: %s pauses for %v", when(last), url, pause.Round(time.Minute))
			}
			last = p.At
		}
	}
}

func (d *diary) logNotices(t *testing.T) {
	for _, p := range d.Posts {
		if p.Text != "" {
			t.Logf("%s to %s, urgent: %t: %s", when(p.At), p.To, p.IsUrgent, strings.TrimSpace(p.Text))
		}
	}
}
