package intake

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

// holterSource names one of the generated recordings of the command `ecg`.
func holterSource(name string) config.Source {
	return config.Source{Kind: config.SourceWFDB, File: filepath.Join("..", "..", "..", "commands", "ecg", "testdata", "files", name), Start: listStart}
}

// clippedBy080 is the state that statnet 0.8.0 stored for clipped_below.edf.gz, whose clipped samples it read as gaps.
const clippedBy080 = `{"kind":"wfdb","digest":"1de994ecb50d25b5735febd7d03feedffb8b21ffb4eeaeddde5912bf3fb98948","done":true,"until":1794268860000000}`

func TestAClippedFileOfAnEarlierReleaseStaysImported(t *testing.T) {
	src := holterSource("clipped_below.edf.gz")
	must.Equal(t, len(withoutNotedBytes(batchesOf(t, replay(src), []byte(clippedBy080)))), 0)

	fresh := batchesOf(t, replay(src), nil)
	must.Equal(t, len(fresh[0].Beats), 70)
	must.HasPrefix(t, string(fresh[0].State), strings.TrimSuffix(clippedBy080, "}")) // so a gateway that is rolled back imports nothing twice, either
}

func TestTheLogNamesOtherLeadsAndTheImportStaysFinal(t *testing.T) {
	var log strings.Builder
	src := holterSource("lead_comes_off.ecg.gz")
	first := batchesOf(t, &fileSource{cfg: src, log: slog.New(slog.NewTextHandler(&log, nil))}, nil)
	must.Contains(t, log.String(), "level=WARN", "the file also has column 2 (V1)", "the key column")

	src.Column = "2"
	must.Equal(t, len(batchesOf(t, replay(src), first[0].State)), 0)
	src.Start = src.Start.AddDate(0, 0, 1)
	must.Contains(t, fmt.Sprint(replay(src).Run(t.Context(), first[0].State, nil)), "the file was imported before")
}

func TestARateThatIsTooHighGetsNoDeclaration(t *testing.T) {
	err := replay(holterSource("fast_rate.edf.gz")).Run(t.Context(), nil, nil)
	must.Contains(t, fmt.Sprint(err), "5000 Hz", "resample")
	must.Lacks(t, fmt.Sprint(err), "rate_hz")
}
