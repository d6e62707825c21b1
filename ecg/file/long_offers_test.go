package file

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/ecg/table"
	"statnet/test/level"
	"statnet/test/must"
)

// offeredColumns returns the columns that a refusal offers as intervals.
func offeredColumns(t *testing.T, err error) (columns []string) {
	t.Helper()
	for _, offer := range offersOf(t, err) {
		if offer.Options.Content == table.RR {
			columns = append(columns, offer.Options.Column)
		}
	}
	return columns
}

// fromRate and fromSlowRate return intervals that were computed from a whole heart rate. A column of
// nothing else fails its check.
func fromRate(i int) int     { return 60_000 / (55 + i*i%37) }
func fromSlowRate(i int) int { return 60_000 / (30 + i*i%19) }

// Only a look beyond the first rows shows whether a rival fits, and so whether the file is read.
func TestTheLastRowOfARivalDecides(t *testing.T) {
	level.SkipIfQuick(t)
	rr, _ := sinusRhythm()
	heart, other := func(i int) int { return rr[i%200] }, func(i int) int { return rr[(i+50)%200] + 300 }
	rows := func(columns ...func(int) int) string {
		return linesOf("", glanceSize/20, func(i int) (line string) {
			for _, value := range columns {
				line += fmt.Sprintf(";"+longCell, value(i))
			}
			return line[1:]
		})
	}
	const tie = "two readings fit"
	for name, tt := range map[string]struct{ text, want string }{
		"a rival fails late":              {rows(heart, other) + "800;8o0\n", "column 1"},
		"a rival fits late":               {rows(heart, fromRate) + "800;807\n", tie},
		"the second rival fits late":      {rows(heart, other, fromRate) + "800;8o0;807\n", tie},
		"the replacement fits late":       {rows(fromRate, fromSlowRate) + "800;1407\n", "column 2"},
		"a replacement's rival fails":     {rows(fromRate, heart, other) + "800;800;8o0\n", "column 2"},
		"a replacement's rival fits late": {rows(fromRate, heart, fromSlowRate) + "800;800;1407\n", tie},
	} {
		r, err := openContent(t, tt.text, Options{})
		got := fmt.Sprint(err)
		if err == nil {
			got = "column " + r.reading.Options.Column
		} else if strings.Contains(got, tie) {
			got = tie
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestAnOfferThatFailsLateNamesTheLine(t *testing.T) {
	text := hearts(3, 2*glanceSize, longCell, ",")
	line := strings.Count(text, "\n") + 1
	text += "812,800,8o0\n"
	_, err := openContent(t, text, Options{})
	must.Equal(t, offeredColumns(t, err), []string{"1", "2", "3", "1-3"})
	_, err = openContent(t, text, Options{}.accepting(offersOf(t, err)[2]))
	if want := fmt.Sprintf("line %d: column 3 holds no number", line); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestALongFileOffersEachSectionByItsNumber(t *testing.T) {
	level.SkipIfQuick(t)
	night := hearts(1, 2*table.ExcerptSize, longCell, "")
	_, err := openContent(t, "Recorded at home\n\nFirst\n"+night+"\nNotes\nnone\n\nSecond\n"+night+"\nThird\n"+night, Options{})
	must.Equal(t, offeredColumns(t, err), []string{"1@1", "1@2", "1@3"})
}

func TestAColumnThatBeginsLateIsOffered(t *testing.T) {
	level.SkipIfQuick(t)
	above := strings.ReplaceAll(hearts(2, 1, "%d", ";"), "\n", ";\n")
	_, err := openContent(t, above+hearts(3, 2*table.ExcerptSize, "%d", ";"), Options{Column: "pulse"})
	must.Equal(t, slices.Contains(offeredColumns(t, err), "3"), true)
}

func TestAnEarlyFaultOfALaterSectionHasItsLineNumber(t *testing.T) {
	level.SkipIfQuick(t)
	samples := linesOf("", 100, func(i int) string { return fmt.Sprint(i%50 - 25) })
	above := "[Notes]\n" + strings.Repeat("#\n", table.ExcerptSize) + "[ECG]\n" + samples
	_, err := openContent(t, above+"8l2\n"+strings.Repeat(samples, 9), Options{})
	if want := fmt.Sprintf("no declaration helps: line %d:", strings.Count(above, "\n")+1); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestAReplacementThatNearlyFitsKeepsItsDoubt(t *testing.T) {
	rr, _ := sinusRhythm()
	wantOutcome(t, linesOf("", 600, func(i int) string { return fmt.Sprintf("%d;%d", fromSlowRate(i), rr[i/3]) }), "^read: RR.*column 2.*warning.*nothing declares")
}
