package dashboard

import (
	"os"
	"path/filepath"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/roles/querier/report/names"
)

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
