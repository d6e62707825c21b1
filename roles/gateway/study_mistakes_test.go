package gateway

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const second = "p-0002"

func (h *hospital) setStart(patient string, start time.Time) {
	s := h.sources[patient]
	s.Start = start
	h.sources[patient] = s
}

func TestACopyOfAnotherPatientsFileReplacesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	for _, wasWard := range []bool{false, true} {
		inHospital(t, false, func(h *hospital) {
			h.write(second, beatsAt120)
			h.isWard = wasWard
			h.up()
			h.isWard = false
			testkit.Write(h.t, h.sources[patient].File, string(testkit.Read(h.t, h.sources[second].File)))
			h.setStart(patient, trueStart.Add(time.Hour))
			h.up()
			must.Contains(h.t, h.state(patient).State, "failed: the file is also the recording of p-0002")
			h.write(patient, beatsAt60)
			h.up()
			must.Equal(h.t, h.state(patient).Kind(), health.Ended)
			must.Lacks(h.t, h.state(patient).State+h.state(second).State, "replaced")
		})
	}
}

func TestAnEditedCopyOfAFileCountsOnce(t *testing.T) {
	level.SkipIfQuick(t)
	for _, isGone := range []bool{false, true} {
		inHospital(t, false, func(h *hospital) {
			original := testkit.Write(h.t, h.sources[second].File, "RR (ms)\n"+strings.Repeat("490\n492\n494\n496\n498\n502\n504\n506\n508\n510\n", 100))
			h.up()
			testkit.Write(h.t, h.sources[patient].File, string(testkit.Read(h.t, original))+"\n")
			if isGone {
				must.OK(h.t, os.Remove(original))
			}
			h.up()
			must.Contains(h.t, h.state(patient).State, "failed: the file is also the recording of p-0002")
			h.expectBeats(second, 1002)
			delete(h.sources, second)
			h.up()
			h.expectBeats(patient, 1002)
			_, isStored, err := h.Store.LastBeat(second)
			must.OK(h.t, err)
			must.Equal(h.t, isStored, false)
		})
	}
}

func TestSwappedFilesAreCorrected(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		h.write(second, beatsAt120)
		h.up()
		h.sources[patient], h.sources[second] = h.sources[second], h.sources[patient]
		h.up()
		h.expectBeats(patient, beatsAt120)
		h.expectBeats(second, beatsAt60)
		h.expectResult()
	})
}

func TestAFileChangesItsPseudonymUntilAResultHasCountedIt(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		delete(h.sources, second)
		h.up()
		h.sources[second] = h.sources[patient]
		delete(h.sources, patient)
		h.up()
		h.expectBeats(second, beatsAt60)
		h.askAll()
		a, wrong := h.judged(t)
		must.OK(t, wrong)
		must.Equal(t, len(a.AllPatients()), 9)
	})
	inHospital(t, false, func(h *hospital) {
		h.up()
		h.expectResult()
		h.release(h.t)
		h.sources[second], h.sources[patient] = h.sources[patient], h.sources[second]
		h.up()
		must.Contains(h.t, h.state(second).State, "the recording is not replaced")
		h.expectResult()
	})
}

func TestAPatientWithoutAPatchCountsOnlyIfSheIsInAResult(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		h.up()
		delete(h.sources, second)
		h.up()
		h.askAll()
		a, wrong := h.judged(t)
		must.OK(t, wrong)
		must.Equal(t, len(a.AllPatients()), 9)
	})
	inHospital(t, false, func(h *hospital) {
		h.up()
		h.expectResult()
		h.release(h.t)
		delete(h.sources, second)
		h.up()
		h.expectResult()
	})
}

func TestAListKeepsItsOwnRecentDate(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		yesterday := h.now().Add(-24 * time.Hour).Truncate(time.Hour).UTC()
		h.sources[patient] = config.Source{Kind: config.SourceRR, File: testkit.Write(t, filepath.Join(h.dir, "own.csv"), "time,RR (ms)\n"+rowsFrom(yesterday, 598))}
		h.setStart("p-0003", time.Time{})
		h.up()
		must.Equal(t, h.state(patient).ImportFrom, yesterday)
		must.Equal(t, []bool{h.state(patient).Redated, h.state(second).Redated, h.state("p-0003").Redated}, []bool{false, true, true})
	})
}

func TestANewFileKeepsItsDateBesideKeptDates(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, false, func(h *hospital) {
		h.isWard, h.created = true, h.now()
		h.up()
		h.isWard = false
		h.write(patient, beatsAt120)
		h.up()
		must.Contains(h.t, h.state(patient).State, "has replaced")
		must.Equal(h.t, h.state(patient).ImportFrom, trueStart.Truncate(5*time.Minute))
		must.Equal(h.t, h.state(patient).Redated || h.state(second).Redated, false)
	})
}

func TestALateFileEntersTheWindowOfAnEarlierResult(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, false, func(h *hospital) {
		h.up()
		h.expectResult()
		h.release(h.t)
		end := h.now().Truncate(time.Hour)
		h.skip(14 * 24 * time.Hour)
		room, err := studyImports{h.Gateway}.roomFor("p-0011")
		must.OK(h.t, err)
		must.Equal(h.t, room.Demanded.To, end.Unix()/300)
	})
}

func TestARecordingThatEndsInTheFutureReplacesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, false, func(h *hospital) {
		h.up()
		for _, ahead := range []time.Duration{5 * 365 * 24 * time.Hour, -5 * time.Minute} {
			h.write(patient, beatsAt120)
			h.setStart(patient, h.now().Add(ahead))
			h.up()
			must.Contains(h.t, h.state(patient).State, "failed: the recording would end in the future")
			h.expectBeats(patient, beatsAt60)
		}
	})
}
