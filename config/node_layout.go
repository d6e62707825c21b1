package config

import (
	"regexp"
	"strings"
)

// The YAML library cannot print a file as it was, so patches are edited as text. This file finds
// them in text that ParseNode has accepted. WithPatches parses the result again, so a layout that
// is misread here is refused and never written.

// span is a part of the text, in bytes, half open.
type span struct{ from, to int }

// patchList is where the patches are in the text of a node.yaml.
type patchList struct {
	text string
	code string // text with the comments replaced by blanks
	bare string // code with the brackets in quoted strings replaced, too

	indent  string // of the top-level keys
	topFlow bool   // the whole file is one flow mapping, such as JSON
	colon   int    // offset behind "patches:"; 0 without the key
	value   span   // "[…]" or a null; empty for a block sequence or no value
	entries []span // of a flow sequence "{…}"; of a block sequence from the dash to the last value
}

var (
	quotedOrComment = regexp.MustCompile(`(?m)(?:^|[\s\[{,:])("(?:[^"\\]|\\[\s\S])*"|'(?:[^']|'')*')|(?:^|[ \t])(#.*)`)
	firstKey        = regexp.MustCompile(`(?m)^(?:--- +)?( *)([^\s%-])`)
	patchesKey      = regexp.MustCompile(`(?m)(?:^|[{,\s])["']?patches["']? *:`)
	emptyValue      = regexp.MustCompile(`^\s*(~|null|Null|NULL)(?:[\s,}]|$)`)
	documentEnd     = regexp.MustCompile(`(?m)^\.\.\.\s*\z`)
)

func findPatchList(text string) (l patchList, ok bool) {
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	l = maskText(text)
	first := firstKey.FindStringSubmatch(l.bare)
	if first == nil {
		return l, false
	}
	l.indent, l.topFlow = first[1], first[2] == "{"
	key := patchesKey.FindStringIndex(l.bare)
	if key == nil {
		return l, true
	}
	l.colon = key[1]
	rest := l.bare[l.colon:]
	start := l.colon + len(rest) - len(strings.TrimLeft(rest, " \t\n"))
	l.value = span{l.colon, l.colon}
	if null := emptyValue.FindStringSubmatchIndex(rest); null != nil {
		l.value = span{l.colon + null[2], l.colon + null[3]}
	} else if strings.HasPrefix(l.bare[start:], "[") {
		l.findFlowEntries(start)
	} else {
		l.findBlockEntries()
	}
	return l, true
}

func maskText(text string) patchList {
	code, bare := []byte(text), []byte(text)
	for _, m := range quotedOrComment.FindAllStringSubmatchIndex(text, -1) {
		for i := m[2]; i < m[3]; i++ {
			if strings.IndexByte("[]{},:\n", text[i]) >= 0 {
				bare[i] = '_'
			}
		}
		for i := m[4]; i < m[5]; i++ {
			code[i], bare[i] = ' ', ' '
		}
	}
	return patchList{text: text, code: string(code), bare: string(bare)}
}

func (l *patchList) findFlowEntries(start int) {
	depth, from := 0, 0
	for i := start; i < len(l.bare); i++ {
		switch l.bare[i] {
		case '[', '{':
			if depth++; depth == 2 {
				from = i
			}
		case ']', '}':
			if depth--; depth == 1 {
				l.entries = append(l.entries, span{from, i + 1})
			}
		}
		if depth == 0 {
			l.value = span{start, i + 1}
			return
		}
	}
}

func (l *patchList) findBlockEntries() {
	at, dash := l.lineEnd(l.colon)+1, -1
	for line := range strings.Lines(l.bare[at:]) {
		content := strings.TrimSpace(line)
		column := len(line) - len(strings.TrimLeft(line, " "))
		end := at + column + len(content)
		switch {
		case content == "":
		case (content == "-" || strings.HasPrefix(content, "- ")) && (dash < 0 || column == dash):
			dash, l.entries = column, append(l.entries, span{at + column, end})
		case dash < 0 || column <= len(l.indent):
			return
		default:
			l.entries[len(l.entries)-1].to = end
		}
		at += len(line)
	}
}

func (l patchList) lineStart(at int) int { return strings.LastIndexByte(l.text[:at], '\n') + 1 }
func (l patchList) lineEnd(at int) int   { return at + strings.IndexByte(l.text[at:], '\n') }
func (l patchList) isFlow() bool         { return l.bare[l.value.from] == '[' && l.value.to > l.value.from }

func (l patchList) splice(from, to int, text string) string {
	return l.text[:from] + text + l.text[to:]
}

// replace rewrites entry i. The comments inside it move in front of it.
func (l patchList) replace(i int, entry string) string {
	e := l.entries[i]
	if !l.isFlow() {
		entry = "- " + entry
	}
	indent, comments := strings.Repeat(" ", e.from-l.lineStart(e.from)), ""
	for at := e.from; at < e.to; at++ {
		if l.text[at] != l.code[at] {
			end := l.lineEnd(at)
			comments, at = comments+l.text[at:end]+"\n"+indent, end
		}
	}
	if comments != "" && l.isFlow() {
		comments = " " + comments
	}
	return l.splice(e.from, e.to, comments+entry)
}

// remove deletes entry i, with its lines if it has them to itself.
func (l patchList) remove(i int) string {
	e := l.entries[i]
	if l.isFlow() {
		rest := strings.TrimLeft(l.bare[e.to:], " \t\n")
		if strings.HasPrefix(rest, ",") {
			e.to = len(l.bare) - len(rest) + 1
		} else if i > 0 { // the comma before it goes
			comma := strings.LastIndexByte(l.bare[:e.from], ',')
			return l.text[:comma] + strings.TrimRight(l.text[comma+1:e.from], " ") + l.text[e.to:]
		}
		return l.splice(e.from, e.to, "")
	}
	text := l.splice(l.lineStart(e.from), l.lineEnd(e.to)+1, "")
	if len(l.entries) == 1 {
		text = text[:l.colon] + " []" + text[l.colon:]
	}
	return text
}

// add appends an entry. An empty list becomes a block sequence wherever YAML allows one.
func (l patchList) add(entry string) string {
	if n := len(l.entries); n > 0 {
		last := l.entries[n-1]
		if l.isFlow() {
			return l.splice(last.to, last.to, ", "+entry)
		}
		end := l.lineEnd(last.to)
		return l.splice(end, end, "\n"+l.text[l.lineStart(last.from):last.from]+"- "+entry)
	}
	line := "\n" + l.indent + "  - " + entry
	switch {
	case l.topFlow && l.colon == 0:
		open := strings.IndexByte(l.bare, '{') + 1
		return l.splice(open, open, "patches: ["+entry+"], ")
	case l.colon == 0:
		end := len(l.text)
		if m := documentEnd.FindStringIndex(l.bare); m != nil {
			end = m[0]
		}
		return l.splice(end, end, l.indent+"patches:"+line+"\n")
	case l.isFlow() && (l.topFlow || strings.Contains(l.text[l.colon:l.value.to], "\n")):
		return l.splice(l.value.from+1, l.value.from+1, entry)
	case l.topFlow:
		return l.splice(l.value.from, l.value.to, " ["+entry+"]")
	}
	end := l.lineEnd(l.value.to)
	return strings.TrimRight(l.text[:l.value.from], " ") + l.text[l.value.to:end] + line + l.text[end:]
}
