package dashboard

import (
	"maps"
	"path/filepath"

	"statnet/roles/node/health"
)

// nameFiles is what could be read of the two files of names in a data directory.
type nameFiles struct {
	dir                  string
	table, entered       names // of namesFile and of enteredFile
	tableErr, enteredErr error
}

func readNameFiles(dir string) nameFiles {
	f := nameFiles{dir: dir}
	f.table, f.tableErr = readNames(filepath.Join(dir, namesFile))
	f.entered, f.enteredErr = readEntered(dir)
	return f
}

// names returns the persons to show. An entry replaces the table's whole line.
func (f nameFiles) names() names {
	all := names{}
	for id, p := range f.table {
		if f.enteredErr != nil {
			p = p.unconfirmed()
		}
		all[id] = p
	}
	maps.Copy(all, f.entered)
	return all
}

// unconfirmed marks a line of the table that an unreadable entry may have overruled. The mark reaches every
// page and printout, and turns known AF into a remark, which holds back no finding.
func (p person) unconfirmed() person {
	const mark = " (unconfirmed)"
	if p.Name != "" {
		p.Name += mark
	} else if p.Place != "" {
		p.Place += mark
	}
	if p.Known != "" {
		p.Known += mark
	}
	return p
}

// faults says in sentences what could not be read.
func (f nameFiles) faults() (out []string) {
	if f.enteredErr != nil {
		out = append(out, enteredFile+": "+f.enteredErr.Error()+". The names that were entered on these pages are missing, and any from "+namesFile+
			" are unconfirmed, because an entry may have corrected them. No name can be saved until that file in "+f.dir+" is restored or moved away.")
	}
	if f.tableErr != nil {
		out = append(out, namesFile+": "+f.tableErr.Error()+".")
	}
	return out
}

// explain says why the page Ward lacks names. An operator has no page Today that could.
func (f nameFiles) explain(patients []health.Patient) []string {
	var ids []string
	for _, x := range patients {
		ids = append(ids, x.ID)
	}
	if f.missesAll(ids) {
		return append(f.faults(), namesFile+": the column patient has none of these patients' pseudonyms, such as "+ids[0]+".")
	}
	return f.faults()
}

// missesAll reports whether the table was read without a fault, and has lines, but none for one of the patients.
func (f nameFiles) missesAll(patients []string) bool {
	if f.tableErr != nil || len(f.table) == 0 {
		return false
	}
	return len(patients) > 0 && !f.table.listsAny(patients)
}
