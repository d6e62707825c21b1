package dashboard

import (
	"math"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands/dashboard/web"
	"statnet/roles/querier/report/names"
)

// openEnd is the end of an admission that lasts.
const openEnd = math.MaxInt64

// staysOf returns a patient's stays on the ledger, oldest first.
func (d *workspace) staysOf(patient string) (stays []fsm.Stay) {
	d.ledger.View(func(s *fsm.State) {
		if s.Size() > 0 {
			stays = append(stays, s.StaysOf(record.PseudonymOf(d.node.Cluster.Name, patient))...)
		}
	})
	return stays
}

// admissionsOf returns the time from each admission of a patient to its discharge, or all time if the ledger does not say.
func (d *workspace) admissionsOf(patient string) (all []span) {
	stays := d.staysOf(patient)
	if len(stays) == 0 {
		return []span{{0, openEnd}}
	}
	for i, stay := range stays {
		if i == 0 || stay.Admission != stays[i-1].Admission {
			all = append(all, span{from: int64(stay.Began)})
		}
		all[len(all)-1].to = openEnd
		if !stay.Lasts() {
			all[len(all)-1].to = int64(stay.Ended)
		}
	}
	return all
}

// describeDischarges words each discharge and return, unless the patient was back before a time.
func describeDischarges(admissions []span, since time.Time) string {
	when := func(at int64) string { return web.FormatDateTime(time.Unix(at, 0), time.Now()) }
	var parts []string
	for i, a := range admissions {
		switch {
		case a.to == openEnd:
		case i == len(admissions)-1:
			parts = append(parts, "Discharged "+when(a.to))
		case admissions[i+1].from > since.Unix():
			parts = append(parts, "Discharged "+when(a.to)+", and admitted again "+when(admissions[i+1].from))
		}
	}
	return joinSentences(parts...)
}

// A patient who is admitted again often gets another room, which only the desk learns.

// returnOf returns when a patient was last admitted again, or the zero time if she never was.
func (d *workspace) returnOf(patient string) time.Time {
	all := d.admissionsOf(patient)
	if len(all) < 2 {
		return time.Time{}
	}
	return time.Unix(all[len(all)-1].from, 0)
}

// describeReturn words a patient's return after a time, or returns "".
func (d *workspace) describeReturn(patient string, since time.Time) string {
	if at := d.returnOf(patient); at.After(since) {
		return "Admitted again " + web.FormatDateTime(at, time.Now())
	}
	return ""
}

// readNames reads the files of names. A doctor gets them without the places of earlier admissions,
// so saving one patient's entry does not make another's old place current.
func (d *workspace) readNames() names.Files {
	if d.querier == nil {
		return names.Read(d.node.Config.DataDir)
	}
	files := names.Read(d.querier.Dir)
	d.dropOldPlaces(files.Table, filepath.Join(files.Dir, names.TableFile))
	d.dropOldPlaces(files.Entered, filepath.Join(files.Dir, names.EnteredFile))
	return files
}

// dropOldPlaces clears the place of each person who has returned since her file was saved.
func (d *workspace) dropOldPlaces(persons names.Persons, file string) {
	saved, err := os.Stat(file)
	if err != nil {
		return // no persons were read from it
	}
	for id, who := range persons {
		if who.Place != "" && d.returnOf(id).After(saved.ModTime()) {
			who.Place = ""
			persons[id] = who
		}
	}
}
