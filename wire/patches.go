package wire

import (
	"context"
	"maps"
	"slices"

	"statnet/wire/pb"
)

// How patches are is for people who may know their patients by name:
//
//	gateway ──Patches, sealed for each reader──▶ its server ──GetPatches──▶ that reader
//
// The server keeps the newest of each gateway in memory and cannot read it.
const (
	maxReaders  = 64
	maxPatches  = 512 << 10 // bytes of one gateway
	patchesPage = 2 << 20   // bytes of one answer, unless one gateway has more
)

// TellPatches hands the home server what is sealed for each reader, by path, in the
// place of what it had: now, and whenever the stream is up again.
func (l *Link) TellPatches(sealed map[string][]byte) error {
	m := &pb.Patches{}
	for _, reader := range slices.Sorted(maps.Keys(sealed)) {
		m.Sealed = append(m.Sealed, &pb.SealedPatches{Reader: reader, Data: sealed[reader]})
	}
	if err := checkPatches(m); err != nil {
		return err
	}
	l.mu.Lock()
	l.patches = m
	s := l.session
	l.mu.Unlock()
	if s != nil {
		s.tell(m)
	}
	return nil
}

// tell sends how patches are, unless there is nothing or the server would not take it:
// builds before it end the stream then.
func (s *session) tell(m *pb.Patches) {
	if m == nil || !s.patches {
		return
	}
	select {
	case s.out <- &pb.AttachRequest{Message: &pb.AttachRequest_Patches{Patches: m}}:
	case <-s.done: // with the next stream, then
	}
}

func checkPatches(m *pb.Patches) error {
	if len(m.GetSealed()) > maxReaders {
		return NewError(CodeTooLarge, "patches for %d readers, at most %d", len(m.GetSealed()), maxReaders)
	}
	total := 0
	for _, s := range m.GetSealed() {
		total += len(s.GetData())
		if len(s.GetReader()) > maxText || total > maxPatches {
			return NewError(CodeTooLarge, "patches have more than %d bytes", maxPatches)
		}
	}
	return nil
}

// keepPatches replaces what a gateway has said.
func (h *LinkHub) keepPatches(gateway string, m *pb.Patches) error {
	if err := checkPatches(m); err != nil {
		return err
	}
	sealed := map[string][]byte{}
	for _, s := range m.GetSealed() {
		sealed[s.GetReader()] = s.GetData()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.patches[gateway] = sealed
	return nil
}

// patchesFor is what gateways behind after, by id, have sealed for a reader: as much as
// one answer holds.
func (h *LinkHub) patchesFor(reader, after string) (out []*pb.GatewayPatches) {
	h.mu.Lock()
	defer h.mu.Unlock()
	total := 0
	for _, gateway := range slices.Sorted(maps.Keys(h.patches)) {
		data := h.patches[gateway][reader]
		if gateway <= after || data == nil {
			continue
		}
		if total += len(data); total > patchesPage && len(out) > 0 {
			break
		}
		out = append(out, &pb.GatewayPatches{Gateway: gateway, Data: data})
	}
	return out
}

// Patches returns what this server's gateways have sealed for the caller, by their id.
func (c *ServerClient) Patches(ctx context.Context) (map[string][]byte, error) {
	all, after := map[string][]byte{}, ""
	for {
		page, err := statusGetPatches.ask(ctx, c.node, []byte(after))
		if err != nil || len(page.GetGateways()) == 0 {
			return all, err
		}
		for _, g := range page.GetGateways() {
			id := cleanText(g.GetGateway())
			if id <= after || len(all) >= maxStatusItems {
				return all, NewError(CodeBadAnswer, "patches of %s come out of order, or of too many gateways", id)
			}
			all[id], after = g.GetData(), id
		}
	}
}
