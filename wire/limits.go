package wire

import (
	"strings"

	"statnet/wire/pb"
)

// exactly refuses an identifier of another length.
func exactly(what string, b []byte, size int) error {
	if len(b) != size {
		return NewError(CodeMalformed, "%s has %d bytes, want %d", what, len(b), size)
	}
	return nil
}

// between refuses an object that is empty or longer than max.
func between(what string, b []byte, max int) error {
	if len(b) == 0 {
		return NewError(CodeMalformed, "%s is empty", what)
	}
	return atMost(what, b, max)
}

func atMost(what string, b []byte, max int) error {
	if len(b) > max {
		return NewError(CodeTooLarge, "%s has %d bytes, at most %d", what, len(b), max)
	}
	return nil
}

// counted refuses more than max of something, of which what is the plural.
func counted[N int | uint32](what string, n, max N) error {
	if n > max {
		return NewError(CodeTooLarge, "%d %s, at most %d", n, what, max)
	}
	return nil
}

// listAtMost refuses more than count objects, or one longer than max.
func listAtMost(what string, list [][]byte, count, max int) error {
	if len(list) > count {
		return NewError(CodeTooLarge, "%d times %s, at most %d", len(list), what, count)
	}
	for _, b := range list {
		if err := atMost(what, b, max); err != nil {
			return err
		}
	}
	return nil
}

// The same as checks of a method; see methods.go.

func sized(what string, size int) func([]byte) error {
	return func(b []byte) error { return exactly(what, b, size) }
}

func filled(what string, max int) func([]byte) error {
	return func(b []byte) error { return between(what, b, max) }
}

func upTo(what string, max int) func([]byte) error {
	return func(b []byte) error { return atMost(what, b, max) }
}

func listed(what string, count, max int) func([][]byte) error {
	return func(list [][]byte) error { return listAtMost(what, list, count, max) }
}

// badAnswer marks what is wrong with a peer's answer, so that it is not
// taken for the peer's refusal of our request.
func badAnswer(err error) error {
	if err == nil || Code(err) == CodeBadAnswer {
		return err
	}
	return NewError(CodeBadAnswer, "%v", err)
}

// entriesOf is how many leaves one answer may hold to who asks for max; 0 asks for the most.
func entriesOf(max int) int {
	if max < 1 || max > MaxEntries {
		return MaxEntries
	}
	return max
}

// trimEntries cuts a list of leaves to what one answer may hold; the caller
// asks again from where it ends. One leaf always passes.
func trimEntries(leaves [][]byte, max int) [][]byte {
	leaves = leaves[:min(len(leaves), max)]
	total := 0
	for i, leaf := range leaves {
		if total += len(leaf); total > MaxEntryBytes && i > 0 {
			return leaves[:i]
		}
	}
	return leaves
}

func statusToPB(s NodeStatus) *pb.StatusServiceGetResponse {
	return &pb.StatusServiceGetResponse{
		Path: s.Path, Version: s.Version, Health: s.Health,
		LedgerSize: s.LedgerSize, Root: s.Root, RaftState: s.RaftState,
		Attached: s.Attached, Detail: s.Detail, ClockUnixMs: s.ClockMS,
	}
}

// maxStatusItems bounds the lists of a status.
const maxStatusItems = 4096

// statusFromPB cleans every text: a status is printed on an operator's
// terminal, and the node that wrote it may be hostile.
func statusFromPB(path string, r *pb.StatusServiceGetResponse) (NodeStatus, error) {
	if r.GetPath() != path {
		return NodeStatus{}, NewError(CodeBadAnswer, "status is about another node")
	}
	if len(r.GetAttached()) > maxStatusItems || len(r.GetDetail()) > maxStatusItems || len(r.GetRoot()) > digestSize {
		return NodeStatus{}, NewError(CodeBadAnswer, "status has too many items")
	}
	s := NodeStatus{
		Path: path, Role: roleOf(path), Version: cleanText(r.GetVersion()), Health: cleanText(r.GetHealth()),
		LedgerSize: r.GetLedgerSize(), Root: r.GetRoot(), RaftState: cleanText(r.GetRaftState()), ClockMS: r.GetClockUnixMs(),
	}
	for _, gw := range r.GetAttached() {
		s.Attached = append(s.Attached, cleanText(gw))
	}
	for k, v := range r.GetDetail() {
		if s.Detail == nil {
			s.Detail = map[string]string{}
		}
		s.Detail[cleanText(k)] = cleanText(v)
	}
	return s, nil
}

// roleOf is the part of a path before the slash.
func roleOf(path string) string {
	role, _, _ := strings.Cut(path, "/")
	return role
}
