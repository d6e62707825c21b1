package names

import (
	"maps"
	"path/filepath"
)

// Files is what could be read of the two files of names in a data directory.
type Files struct {
	Dir                  string
	Table, Entered       Persons // of TableFile and of EnteredFile
	TableErr, EnteredErr error
}

// Read reads both files. A missing file is not an error.
func Read(dir string) Files {
	f := Files{Dir: dir}
	f.Table, f.TableErr = readNames(filepath.Join(dir, TableFile))
	f.Entered, f.EnteredErr = ReadEntered(dir)
	return f
}

// All returns the persons to show. An entry replaces the table's whole line.
func (f Files) All() Persons {
	all := Persons{}
	for id, p := range f.Table {
		if f.EnteredErr != nil {
			p = p.unconfirmed()
		}
		all[id] = p
	}
	maps.Copy(all, f.Entered)
	return all
}

// unconfirmed marks a line of the table that an unreadable entry may have overruled. The mark reaches every
// page and printout, and turns known AF into a remark, which holds back no finding.
func (p Person) unconfirmed() Person {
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

// Faults says in sentences what could not be read.
func (f Files) Faults() (out []string) {
	if f.EnteredErr != nil {
		out = append(out, EnteredFile+": "+f.EnteredErr.Error()+". The names that were entered on these pages are missing, and any from "+TableFile+
			" are unconfirmed, because an entry may have corrected them. No name can be saved until that file in "+f.Dir+" is restored or moved away.")
	}
	if f.TableErr != nil {
		out = append(out, TableFile+": "+f.TableErr.Error()+".")
	}
	return out
}

// MissesAll reports whether the table was read without a fault, and has lines, but none for one of the patients.
func (f Files) MissesAll(patients []string) bool {
	if f.TableErr != nil || len(f.Table) == 0 {
		return false
	}
	return len(patients) > 0 && !f.Table.listsAny(patients)
}
