package table

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones

	"statnet/ecg"
	"statnet/test/must"
)

// intervalCase is a file with the intervals of heart.
type intervalCase struct {
	text  string
	gaps  int
	lost  []int  // indexes of the intervals that span a gap
	warns string // part of a warning; "" if there must be none
}

func checkIntervalCases(t *testing.T, cases map[string]intervalCase) {
	t.Helper()
	for name, tt := range cases {
		table, err := openFirst(tt.text, Options{})
		if err != nil || !table.Intervals() {
			t.Errorf("%s: no intervals: %v", name, err)
			continue
		}
		var beats []ecg.Beat
		err = table.Beats(1_000_000, func(b ecg.Beat) error { beats = append(beats, b); return nil })
		want := heartIntervals()
		for _, i := range slices.Backward(tt.lost) {
			want = slices.Delete(want, i, i+1)
		}
		if got := intervalsOf(beats); err != nil || !slices.Equal(got, want) || table.gaps != tt.gaps {
			t.Errorf("%s: %v, %v (%s), want %d intervals and %d gaps", name, got, err, table.describeReading(), len(want), tt.gaps)
		}
		if got := strings.Join(table.Facts().Warnings, "\n"); !strings.Contains(got, tt.warns) || tt.warns == "" && got != "" {
			t.Errorf("%s: warns %q, want %q", name, got, tt.warns)
		}
	}
}

// oneLine writes the intervals on one line.
func oneLine(separator string, cell func(b beat) string) string {
	return strings.ReplaceAll(strings.TrimSpace(rows("", cell)), "\n", separator)
}

func inDecimalCommas(b beat) string { return comma("%.3f", seconds(b.rr)) }
func withIndex(b beat) string       { return fmt.Sprintf("%d,%d", b.i+1, b.rr) }
func withUnixTime(b beat) string    { return fmt.Sprintf("%d,%d", unix*1000+int64(b.at), b.rr) }

func TestIntervalsOnOneLine(t *testing.T) {
	commas := oneLine(",", bareInterval)
	checkIntervalCases(t, map[string]intervalCase{
		"below a heading":      {text: "RR\n" + commas + "\n"},
		"a last comma":         {text: "RR\r\n" + commas + ",\r\n"},
		"commas and blanks":    {text: "RR [ms]\n" + oneLine(", ", bareInterval)},
		"tabs":                 {text: "# export\nIBI\n" + oneLine("\t", bareInterval)},
		"decimal commas":       {text: "RR [s]\n" + oneLine(";", inDecimalCommas)},
		"blanks and commas":    {text: oneLine(" ", inDecimalCommas)},
		"behind a label":       {text: "RR," + commas},
		"behind a colon":       {text: "Name: A\nRR intervals (ms): " + oneLine(" ", bareInterval)},
		"in brackets":          {text: "rr = [" + oneLine(", ", bareInterval) + "]"},
		"each quoted":          {text: "RR\n\"" + oneLine(`","`, bareInterval) + `"`},
		"in a quoted cell":     {text: "id,rr\n7,\"" + commas + "\"\n"},
		"in a cell with bars":  {text: "id,rr,hr\n7," + oneLine("|", bareInterval) + ",71\n"},
		"in a cell of a table": {text: "id;rr\n7;" + commas + "\n"},
		"numbered headings":    {text: oneLine(",", func(b beat) string { return fmt.Sprint("rr", b.i) }) + "\n" + commas},
		"pairs in cells":       {text: "hr,rr\n71,\"" + strings.ReplaceAll(strings.TrimSpace(wrap(2, ",")), "\n", "\"\n71,\"") + "\"\n"},
		"threes in cells":      {text: "hr;rr\n71;" + strings.ReplaceAll(strings.TrimSpace(wrap(3, ",")), "\n", "\n71;")},
		"beside a type":        {text: "a;b\n1;" + strings.ReplaceAll(strings.TrimSpace(wrap(30, " ")), "\n", "\n1;")},
		"decimals, no pairs":   {text: rows("hr;rr\n", func(b beat) string { return fmt.Sprintf("71;%d,%03d", b.rr, b.i%2*250) })},
		"quoted cells":         {text: rows("\"rr\",\"status\"\n", func(b beat) string { return fmt.Sprintf(`"%d","0"`, b.rr) })},
		"above a total":        {text: "RR\n" + commas + "\nTotal: 50700\n", warns: "ignored"},
	})
}

func reverseRows(head string, line func(b beat) string) string {
	lines := strings.Split(strings.TrimSpace(rows("", line)), "\n")
	slices.Reverse(lines)
	return head + strings.Join(lines, "\n") + "\n"
}

// stamped writes the time of each beat after start, and its interval.
func stamped(start time.Time, layout string) func(b beat) string {
	return func(b beat) string {
		return fmt.Sprintf("%s;%d", start.Add(time.Duration(b.at)*time.Millisecond).Format(layout), b.rr)
	}
}

func TestOrderAndOriginOfTimes(t *testing.T) {
	midnight := time.Date(2026, 3, 12, 23, 59, 30, 0, time.UTC)
	checkIntervalCases(t, map[string]intervalCase{
		"newest first":        {text: reverseRows("timestamp,rr\n", withUnixTime)},
		"without a heading":   {text: reverseRows("", withUnixTime)},
		"German dates":        {text: reverseRows("Zeit;RR\n", stamped(midnight, "02.01.2006 15:04:05,000"))},
		"back over midnight":  {text: reverseRows("time;RR\n", stamped(midnight, "15:04:05.000"))},
		"with a rising index": {text: reverseRows("no,time,rr\n", func(b beat) string { return fmt.Sprint(60-b.i, ",", withUnixTime(b)) })},
		"with a total":        {text: reverseRows("timestamp,rr\n", withUnixTime) + "Total,50700\n", warns: "ignored"},
		"beats, newest first": {text: reverseRows("R peak [s]\n", func(b beat) string { return fmt.Sprint(seconds(b.at)) }), lost: []int{0}},
		"negative times":      {text: rows("t [s];RR\n", func(b beat) string { return comma("%.3f;", seconds(b.at-20_000)) + bareInterval(b) })},
		"all negative":        {text: rows("time_ms,rr_ms\n", func(b beat) string { return fmt.Sprint(b.at-90_000, ",", b.rr) })},
		"negative beats":      {text: rows("R peak [s]\n", func(b beat) string { return fmt.Sprint(seconds(b.at - 20_000)) }), lost: []int{0}},
	})
}

func TestSummerTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	defer func(local *time.Location) { time.Local = local }(time.Local)
	const layout = "2006-01-02T15:04:05.000"
	autumn, spring := time.Date(2026, 10, 25, 0, 59, 35, 0, time.UTC).In(berlin), time.Date(2026, 3, 29, 0, 59, 35, 0, time.UTC).In(berlin)
	ends, begins := rows("time;rr\n", stamped(autumn, layout)), rows("time;rr\n", stamped(spring, layout))
	time.Local = berlin
	checkIntervalCases(t, map[string]intervalCase{
		"it ends":         {text: ends},
		"it begins":       {text: begins},
		"newest first":    {text: reverseRows("time;rr\n", stamped(autumn, layout))},
		"with offsets":    {text: rows("time;rr\n", stamped(autumn, layout+"Z07:00"))},
		"the hour begins": {text: rows("time;rr\n", stamped(autumn.Add(-time.Hour), layout))},
		"the hour ends":   {text: rows("time;rr\n", stamped(autumn.Add(time.Hour), layout))},
	})
	if beats, _, err := beatsOf(ends, 0, Options{}); err != nil || beats[0].At != autumn.UnixMicro() {
		t.Errorf("%v, %v, want a first beat at %v", beats, err, autumn)
	}
	time.Local = time.UTC // the intervals at the change cannot be distinguished from those beside a gap
	checkIntervalCases(t, map[string]intervalCase{
		"it ends elsewhere":   {text: ends, gaps: 1, lost: []int{29}, warns: "set TZ"},
		"it begins elsewhere": {text: begins, gaps: 1, warns: "set TZ"},
		"without dates":       {text: rows("time;rr\n", stamped(autumn, "15:04:05.000")), gaps: 1, lost: []int{29}, warns: "set TZ"},
	})
}

// restarted writes again before the 31st row, and moves the times from there on.
func restarted(head, again string, shift int, line func(b beat) string) string {
	return rows(head, func(b beat) string {
		if b.i >= 30 {
			b.at += shift
		}
		if b.i == 30 {
			return again + line(b)
		}
		return line(b)
	})
}

func TestRepeatedHeading(t *testing.T) {
	const head, warns = "time,rr\n", "repeats the heading"
	elapsed := func(b beat) string { return fmt.Sprint(b.at, ",", b.rr) }
	checkIntervalCases(t, map[string]intervalCase{
		"after a minute":      {text: restarted(head, head, 60_000, withUnixTime), gaps: 1, warns: warns},
		"on a new page":       {text: restarted(head, head, 0, withUnixTime), warns: warns},
		"below a blank line":  {text: restarted(head, "\n"+head, 60_000, withUnixTime), gaps: 1, warns: warns},
		"files that are one":  {text: restarted("\ufeff"+head, "\ufeff"+head, 60_000, withUnixTime), gaps: 1, warns: warns},
		"times begin again":   {text: restarted(head, head, -heart()[29].at, elapsed), gaps: 1, warns: warns},
		"with title and unit": {text: restarted("Logger\n"+head+"ms,ms\n", "Logger\n"+head+"ms,ms\n", 9000, elapsed), gaps: 1, warns: warns},
		"without times":       {text: restarted("RR [s]\n", "RR [s]\n", 0, inDecimalCommas), gaps: 1, warns: warns},
		"below a subtotal":    {text: restarted(head, "Total,25400\n"+head, 60_000, withUnixTime), gaps: 1, warns: "ignored"},
	})
}

func TestSummaryRows(t *testing.T) {
	const warns = "ignored"
	sum := heart()[59].at
	timed, indexed, bare := rows("time,rr\n", withUnixTime), rows("no,rr\n", withIndex), rows("RR\n", bareInterval)
	classed := rows("class;rr\n", func(b beat) string { return "N;" + inDecimalCommas(b) })
	checkIntervalCases(t, map[string]intervalCase{
		"a total":            {text: timed + fmt.Sprintf("Total,%d\n", sum), warns: warns},
		"below a blank line": {text: indexed + "\nMean,845\nMin,797\nMax,894\n", warns: warns},
		"unknown words":      {text: indexed + "Keskiarvo,845\nСреднее,845\n", warns: warns},
		"mixed words":        {text: timed + "Mean,845\nRange,97\nStd. dev.,31.2\n", warns: warns},
		"above the data":     {text: rows("no,rr\nMean,845\n", withIndex), warns: warns},
		"between the data":   {text: restarted("no,rr\n", "Mean,846\n", 0, withIndex), warns: warns},
		"in German":          {text: classed + "Mittelwert;0,845\nSumme;50,7\n", warns: warns},
		"a sign":             {text: classed + "Ø;0,845\n", warns: warns},
		"a label behind":     {text: rows("rr,note\n", func(b beat) string { return bareInterval(b) + "," }) + "845,mean\n797,min\n", warns: warns},
		"beside one column":  {text: bare + "Average,845\n", warns: warns},
		"a bare sum":         {text: bare + fmt.Sprintln(sum), warns: warns},
		"a bare mean":        {text: bare + fmt.Sprintf("%.4f\n", float64(sum)/60+0.001), warns: warns},
		"a sum without time": {text: timed + fmt.Sprintf(",%d\n", sum), warns: warns},
		"a person named Max": {text: rows("name,rr\n", func(b beat) string { return "Max," + bareInterval(b) })},
	})
}

// flagged writes a flag behind each row, which is set in the 31st.
func flagged(head, off, on string, shift int, line func(b beat) string) string {
	return restarted(head, "", shift, func(b beat) string {
		if b.i == 30 {
			return line(b) + on
		}
		return line(b) + off
	})
}

func TestFlaggedGaps(t *testing.T) {
	beatTime := func(b beat) string { return fmt.Sprint(seconds(b.at)) }
	spanning := func(b beat) string {
		if b.i == 30 {
			b.rr += 2500
		}
		return withUnixTime(b)
	}
	checkIntervalCases(t, map[string]intervalCase{
		"times of beats":       {text: flagged("timeSinceStart,precededByGap\n", ",false", ",true", 2500, beatTime), gaps: 1, lost: []int{0, 30}},
		"zeros and ones":       {text: flagged("time,gap\n", ",0", ",1", 2500, beatTime), gaps: 1, lost: []int{0, 30}},
		"a gap follows":        {text: flagged("rr,gap_after\n", ",no", ",yes", 0, bareInterval), gaps: 1, lost: []int{31}},
		"in German":            {text: flagged("RR;Lücke\n", ";FALSCH", ";WAHR", 0, inDecimalCommas), gaps: 1, lost: []int{30}},
		"otherwise empty":      {text: flagged("rr\tdropout\n", "\t", "\tx", 0, bareInterval), gaps: 1, lost: []int{30}},
		"a count":              {text: flagged("rr,missed_beats\n", ",0", ",3", 0, bareInterval), gaps: 1, lost: []int{30}},
		"the interval spans":   {text: flagged("time,rr,gap\n", ",0", ",1", 2500, spanning), gaps: 1, lost: []int{30}},
		"the interval follows": {text: flagged("time,rr,gap\n", ",0", ",1", 2500, withUnixTime), gaps: 1},
		"always set":           {text: flagged("rr,gps_missing\n", ",true", ",true", 0, bareInterval)},
		"the opposite":         {text: flagged("rr,no_gap\n", ",0", ",1", 0, bareInterval)},
	})
}

func TestRowsThatAreRefused(t *testing.T) {
	long := strings.Repeat(oneLine(",", bareInterval)+",", 300)
	for name, tt := range map[string]struct{ text, want string }{
		"another heading":        {restarted("time,rr\n", "rr,time\n", 0, withUnixTime), "a heading whose columns differ"},
		"a word in a line":       {"RR\n" + oneLine(",", bareInterval) + ",x,800", "line 2, value 61"},
		"two long lines":         {long + "\n" + long + "\n", "each series in a file of its own"},
		"a line for each person": {"Ann," + long[:400] + "\nBob," + long[:400], "2 lines of 100 numbers"},
		"dates that fall":        {restarted("time,rr\n", "time,rr\n", -600_000, withUnixTime), "does not rise"},
	} {
		table, err := openFirst(tt.text, Options{})
		if err == nil {
			err = table.Beats(0, func(ecg.Beat) error { return nil })
		}
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}
