package names

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"statnet/config"
)

// synonyms lists, for each kind of column of names.csv, the other titles that it may have, as
// [titleKey] spells them. "known" has no synonym such as "diagnosis", because it moves a patient down.
var synonyms = map[string][]string{
	"patient": {"pseudonym", "patientid", "patientenid"},
	"name":    {"fullname", "patientname", "patientenname"},
	"first":   {"firstname", "givenname", "forename", "vorname"},
	"last":    {"lastname", "surname", "familyname", "nachname", "familienname"},
	"born":    {"dob", "dateofbirth", "birthdate", "birthday", "geburtsdatum", "gebdatum", "gebdat", "geboren", "geburtstag"},
	"place":   {"location"},
	"ward":    {"ward", "station"},
	"room":    {"room", "zimmer", "raum"},
	"bed":     {"bed", "bett"},
	"known":   {"bekannt"},
}

// documentedTitles take precedence over their synonyms.
var documentedTitles = []string{"patient", "name", "born", "place", "known"}

// kindOfTitle maps every title that is understood to its kind of column.
var kindOfTitle = func() map[string]string {
	kinds := map[string]string{}
	for kind, titles := range synonyms {
		for _, title := range titles {
			kinds[title] = kind
		}
	}
	for _, title := range documentedTitles {
		kinds[title] = title
	}
	return kinds
}()

// titleKey reduces a title to its letters and digits in lower case.
func titleKey(title string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}

// header is the row of titles.
type header struct {
	titles  []string
	columns map[string]int // by kind; nil if the row has no title for the pseudonym
}

// parseHeader reads a row as titles. Of two columns of one kind, it takes the first with the
// documented title, or else the first.
func parseHeader(titles []string) header {
	if !slices.ContainsFunc(titles, func(t string) bool { return kindOfTitle[titleKey(t)] == "patient" }) {
		return header{}
	}
	h := header{titles, map[string]int{}}
	for i, title := range titles {
		kind := kindOfTitle[titleKey(title)]
		earlier, taken := h.columns[kind]
		if kind != "" && (!taken || strings.EqualFold(title, kind) && !strings.EqualFold(titles[earlier], kind)) {
			h.columns[kind] = i
		}
	}
	if _, ok := h.columns["place"]; ok {
		delete(h.columns, "ward")
		delete(h.columns, "room")
		delete(h.columns, "bed")
	}
	return h
}

// reads reports whether column i is used.
func (h header) reads(i int) bool {
	used, ok := h.columns[kindOfTitle[titleKey(h.titles[i])]]
	return ok && used == i
}

// cell returns the cell of one kind, or "" if the header or the row lacks it.
func (h header) cell(cells []string, kind string) string {
	if i, ok := h.columns[kind]; ok && i < len(cells) {
		return cells[i]
	}
	return ""
}

// hasPseudonym reports whether a row is about a patient, and so is no row of titles.
func (h header) hasPseudonym(cells []string) bool {
	cell := h.cell(cells, "patient")
	return config.ValidID(cleanPseudonym(cell)) && kindOfTitle[titleKey(cell)] == ""
}

// readPerson joins the parts of the name and of the place. A bare number gets its title: "Room 11".
func (h header) readPerson(cells []string) Person {
	name := h.cell(cells, "name")
	if first := h.cell(cells, "first"); !hasWords(name, first) {
		name = strings.TrimSpace(first + " " + name)
	}
	if last := h.cell(cells, "last"); !hasWords(h.cell(cells, "name"), last) {
		name = strings.TrimSpace(name + " " + last)
	}
	var place []string
	for _, kind := range []string{"ward", "room", "bed"} {
		switch part := h.cell(cells, kind); {
		case part == "":
		case unicode.IsDigit(rune(part[0])):
			place = append(place, h.cell(h.titles, kind)+" "+part)
		default:
			place = append(place, part)
		}
	}
	return Person{Name: name, Born: h.cell(cells, "born"), Known: h.cell(cells, "known"),
		Place: cmp.Or(h.cell(cells, "place"), strings.Join(place, ", "))}
}

// hasWords reports whether a name contains part as whole words.
func hasWords(name, part string) bool {
	return strings.Contains(" "+strings.ReplaceAll(name, ",", " ")+" ", " "+part+" ")
}
