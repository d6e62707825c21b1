package intake

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/ecg/table"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

var offeredLine = regexp.MustCompile(`source: \{.*?\}`)

// offeredSources returns the sources that a node.yaml has after each line of the message is pasted into it.
func offeredSources(t *testing.T, message string) (sources []config.Source) {
	t.Helper()
	for _, line := range offeredLine.FindAllString(message, -1) {
		text := "version: 1\nrole: gateway\nid: gw-1\ncluster: c.yaml\ngenesis: g.cbor\ndata_dir: data\n" +
			"keys: {root: r.pem, certificate: n.pem, tls_key_file: n.key, record_key_file: r.key}\n" +
			"patches:\n  - id: patch-1\n    patient: p-0001\n    " + strings.Replace(line, "rate_hz: HZ", "rate_hz: 250", 1) + "\n"
		node, err := config.ParseNode("node.yaml", []byte(text))
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		sources = append(sources, node.Patches[0].Source)
	}
	if len(sources) == 0 {
		t.Fatalf("no line for node.yaml in %q", message)
	}
	return sources
}

// TestAnAmbiguityFailsOnePatch checks that the other patch keeps recording, and that the state and the
// log suggest valid lines for node.yaml.
func TestAnAmbiguityFailsOnePatch(t *testing.T) {
	level.SkipIfQuick(t)
	counts := rowsOf(0, 5000, func(i int) string { return fmt.Sprint(spike(i) + 600) })
	ambiguous := rrSourceOf(testkit.Write(t, filepath.Join(t.TempDir(), "it's #1, a: b.txt"), counts))
	var log strings.Builder
	st := openStore(t)
	c, err := New(Config{Store: st, Buffer: store.NewBuffer(st, time.Minute), Clock: testClock{}, Log: slog.New(slog.NewTextHandler(&log, nil)),
		Patches: []config.Patch{{ID: "patch-1", Patient: patient, Source: rrSourceOf(rrFile(t, 100))}, {ID: "patch-2", Patient: "p-0002", Source: ambiguous}}})
	must.OK(t, err)
	stop := testkit.Go(t, c.Run)
	<-c.CaughtUp()
	if err := stop(); err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	states := c.Status().Patches
	if n := window(t, st).N; states[0].State != Ended || states[1].State != Failed || n != 100 {
		t.Fatalf("patches = %+v with %d intervals of the first; want ended with 100, and failed", states, n)
	}
	if _, found, _ := st.LastBeat("p-0002"); found {
		t.Error("heartbeats of the ambiguous file are stored")
	}
	if line := offeredLine.FindString(states[1].Summary()); !strings.Contains(log.String(), line) {
		t.Errorf("the log lacks %s: %s", line, &log)
	}
	var beats []int
	for _, src := range offeredSources(t, states[1].Summary()) {
		if src.Kind != ambiguous.Kind || src.File != ambiguous.File || !src.Start.Equal(ambiguous.Start) {
			t.Errorf("the line changes kind, file or start: %+v", src)
		}
		beats = append(beats, len(batchesOf(t, replay(src), nil)[0].Beats))
	}
	if beats[0] < 24 || beats[0] > 25 {
		t.Errorf("heartbeats of each offered reading = %v, want the 25 of the ECG first", beats)
	}
}

// TestAmbiguousListsNeedADeclaration covers ambiguous lists, whose content 0.3 guessed.
func TestAmbiguousListsNeedADeclaration(t *testing.T) {
	for name, row := range map[string]func(i int) string{
		"times in milliseconds": func(i int) string { return fmt.Sprint(800*(i+1) + i*37%60) },
		"one interval of ten":   func(i int) string { return fmt.Sprintf("%d,%d", 8300*(i+1)+10*(i*37%60), 800+i*37%60) },
		"a pacemaker":           func(int) string { return "1000" },
	} {
		src := rrSourceOf(testkit.Write(t, filepath.Join(t.TempDir(), "beats.csv"), rowsOf(0, 60, row)))
		err := replay(src).Run(t.Context(), nil, func(store.PatientBatch) error { return errors.New("stored") })
		if _, ok := errors.AsType[*table.Ambiguity](err); !ok {
			t.Errorf("%s: error %v, want an ambiguity", name, err)
			continue
		}
		src.Unit = "ms" // the line that 0.3 offered
		want := batchesOf(t, replay(src), nil)[0].Beats
		same := func(s config.Source) bool { return slices.Equal(batchesOf(t, replay(s), nil)[0].Beats, want) }
		if len(want) < 60 || !slices.ContainsFunc(offeredSources(t, err.Error()), same) {
			t.Errorf("%s: no offered line gives the %d heartbeats of the unit alone: %v", name, len(want), err)
		}
	}
}

// TestCommitmentsCarryNoDoubt: a list that the commands read with a doubt needs a content here.
func TestCommitmentsCarryNoDoubt(t *testing.T) {
	sighs := rowsOf(0, 600, func(i int) string { return fmt.Sprint(800 + i*i*37%11 + []int{140, 90, 45, 0}[min(i%30, 3)]) })
	src := rrSourceOf(testkit.Write(t, filepath.Join(t.TempDir(), "rr.txt"), sighs))
	r, err := file.Open(src.File, file.Options{})
	must.OK(t, err)
	must.Equal(t, len(r.Doubts), 1)
	err = replay(src).Run(t.Context(), nil, func(store.PatientBatch) error { return errors.New("stored") })
	if _, ok := errors.AsType[*table.Ambiguity](err); !ok {
		t.Fatalf("error %v, want an ambiguity", err)
	}
	src.Content = "rr"
	must.Equal(t, len(batchesOf(t, replay(src), nil)[0].Beats), 601)
}

// doubtfulFiles returns a list whose logger writes the current interval four times a second, and an ECG without QRS complexes.
func doubtfulFiles(t *testing.T) map[string]config.Source {
	held := "RR (ms)\n" + rowsOf(0, 2400, func(i int) string { return fmt.Sprint(780 + i/3*(i/3)*37%61) })
	signal := "ECG uV\n" + rowsOf(0, 5000, func(i int) string { return fmt.Sprint(swell(i)) })
	return map[string]config.Source{
		"rr":  rrSourceOf(testkit.Write(t, filepath.Join(t.TempDir(), "rr.txt"), held)),
		"ecg": {Kind: config.SourceWFDB, File: testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), signal), Start: listStart, RateHz: 250},
	}
}

func TestADoubtfulFileNeedsItsContentUnlessItIsImported(t *testing.T) {
	for content, src := range doubtfulFiles(t) {
		refuse := func(store.PatientBatch) error { return errors.New("stored") }
		err := replay(src).Run(t.Context(), nil, refuse)
		must.Contains(t, fmt.Sprint(err), "if it holds ", "content: "+content)
		declared := offeredSources(t, err.Error())[0]
		for _, digest := range []func(*sourceState){func(*sourceState) {}, func(s *sourceState) { s.Bytes = "" }} { // of 0.12 and 0.11
			finished, study := editedState(t, declared, digest), new(openStudy)
			must.OK(t, replay(src).Run(t.Context(), finished, func(b store.PatientBatch) error { must.Equal(t, len(b.Beats), 0); return nil }))
			warning, _ := study.run(t, src, finished)
			must.Equal(t, warning, "")
			must.Equal(t, len(study.recording), 0)
		}
	}
}

// TestKindDoesNotDeclareTheContent checks that either kind of source reads either kind of content.
func TestKindDoesNotDeclareTheContent(t *testing.T) {
	signal := testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), "ECG uV\n"+rowsOf(0, 5000, func(i int) string { return fmt.Sprint(spike(i)) }))
	for _, src := range []config.Source{{File: rrFile(t, 100)}, {File: signal, RateHz: 250}} {
		src.Kind, src.Start = config.SourceRR, listStart
		want := batchesOf(t, replay(src), nil)[0].Beats
		src.Kind = config.SourceWFDB
		if got := batchesOf(t, replay(src), nil)[0].Beats; len(got) < 20 || !slices.Equal(got, want) {
			t.Errorf("%s: %d heartbeats as wfdb, %d as rr", src.File, len(got), len(want))
		}
	}
}

func TestWarningsAboutAFileAreLogged(t *testing.T) {
	var log strings.Builder
	path := testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), "ECG uV\n"+rowsOf(0, 5000, func(i int) string { return fmt.Sprint(swell(i)) }))
	src := config.Source{Kind: config.SourceWFDB, File: path, Start: listStart, RateHz: 250, Content: "ecg"}
	batchesOf(t, &fileSource{cfg: src, log: slog.New(slog.NewTextHandler(&log, nil))}, nil)
	if !regexp.MustCompile(`level=WARN.*QRS`).MatchString(log.String()) {
		t.Errorf("log = %s, want a warning that there are no QRS complexes", &log)
	}
}
