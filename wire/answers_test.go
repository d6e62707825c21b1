package wire

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"google.golang.org/grpc"

	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire/pb"
)

func (n *fakeNode) HandIn(ctx context.Context, item Item) error {
	n.note(ctx, "hand in")
	n.mu.Lock()
	defer n.mu.Unlock()
	n.items = append(n.items, item)
	return nil
}

func (n *fakeNode) Handed(_ context.Context, queryID []byte) (ids [][]byte, err error) {
	if queryID[0] != 0 {
		return nil, NewError(CodeNotFound, "no such query")
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, item := range n.items {
		ids = append(ids, idOf(item))
	}
	return ids, nil
}

func (n *fakeNode) GetHanded(_ context.Context, _ []byte, ids [][]byte, send func(Item) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, item := range n.items {
		if slices.ContainsFunc(ids, func(id []byte) bool { return bytes.Equal(id, idOf(item)) }) {
			if err := send(item); err != nil {
				return err
			}
		}
	}
	return nil
}

func idOf(item Item) []byte {
	id := sha256.Sum256(item.Leaf)
	return id[:]
}

func itemOf(leaf string, sizes ...int) Item {
	item := Item{Leaf: []byte(leaf)}
	for _, size := range sizes {
		_, data := blobOf(size)
		item.Blobs = append(item.Blobs, data)
	}
	return item
}

// TestItems checks that submitted items can be fetched by id.
func TestItems(t *testing.T) {
	v := startServer(t, "verifier/v1", &fakeNode{})
	gateway, server := dialAs(t, "gateway/gw-1", v).Verifier("v1"), dialAs(t, "server/s1", v).Verifier("v1")
	ctx, query := t.Context(), make([]byte, 32)
	if ids, err := server.Handed(ctx, query); err != nil || len(ids) != 0 {
		t.Errorf("Handed before = %x, %v", ids, err)
	}
	most := slices.Repeat([]int{1}, maxItemBlobs)
	most[7] = MaxItemBlob
	all := []Item{itemOf("answer", 108_592, 228), itemOf("verdict"), itemOf("most", most...), itemOf("share", 57_712, partSize, partSize+1, 2*partSize, ChunkSize+1, 228)}
	for _, item := range all {
		if err := gateway.HandIn(ctx, item); err != nil {
			t.Errorf("HandIn of %s: %v", item.Leaf, err)
		}
	}
	ids, err := server.Handed(ctx, query)
	if err != nil || len(ids) != len(all) {
		t.Fatalf("Handed = %x, %v, want %d ids", ids, err, len(all))
	}
	var got []Item
	take := func(item Item) error { got = append(got, item); return nil }
	unknown := bytes.Repeat([]byte{7}, 32)
	must.OK(t, server.GetHanded(ctx, query, append(ids[1:], unknown), take))
	must.Equal(t, got, all[1:])
	enough := errors.New("enough")
	if err := server.GetHanded(ctx, query, ids, func(Item) error { return enough }); err != enough {
		t.Errorf("GetHanded = %v, want the receiver's %v", err, enough)
	}
	wantCode(t, "Handed of an unknown query", errorOf(server.Handed(ctx, unknown)), CodeNotFound)
	wantCode(t, "Handed of a short id", errorOf(server.Handed(ctx, query[1:])), CodeMalformed)
	wantCode(t, "GetHanded of a short id", server.GetHanded(ctx, query, [][]byte{query[1:]}, take), CodeMalformed)
	wantCode(t, "GetHanded of too many", server.GetHanded(ctx, query, make([][]byte, MaxFetch+1), take), CodeTooLarge)
}

// TestHandedIsBounded checks that one response lists at most MaxHanded items.
func TestHandedIsBounded(t *testing.T) {
	node := &fakeNode{items: make([]Item, MaxHanded+1)}
	ids, err := verifierOf(t, node, "server/s1").Handed(t.Context(), make([]byte, 32))
	if err != nil || len(ids) != MaxHanded {
		t.Errorf("Handed = %d ids, %v, want %d", len(ids), err, MaxHanded)
	}
}

// hostileItems lists malformed items that a peer may send in either direction,
// with the code of a verifier's refusal.
var hostileItems = []struct {
	name string
	send []*pb.ItemPart
	want string
}{
	{"a good item", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 2}, {Blob: []byte("b")}, {Blob: []byte("b")}}, ""},
	{"the longest leaf", []*pb.ItemPart{{Leaf: make([]byte, MaxLeaf)}}, ""},
	{"a leaf too long", []*pb.ItemPart{{Leaf: make([]byte, MaxLeaf+1)}}, CodeTooLarge},
	{"no leaf", []*pb.ItemPart{{Blobs: 1}, {Blob: []byte("b")}}, CodeMalformed},
	{"a blob first", []*pb.ItemPart{{Blob: []byte("b")}, {Leaf: []byte("leaf")}}, CodeMalformed},
	{"a blob beside the leaf", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1, Blob: []byte("b")}}, CodeMalformed},
	{"too many blobs announced", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: maxItemBlobs + 1}}, CodeTooLarge},
	{"the largest number announced", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1<<32 - 1}}, CodeTooLarge},
	{"a blob more than announced", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {Blob: []byte("b")}, {Blob: []byte("b")}}, CodeMalformed},
	{"a blob less than announced", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 2}, {Blob: []byte("b")}}, CodeMalformed},
	{"a blob too long", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {Blob: make([]byte, MaxItemBlob+1)}}, CodeTooLarge},
	{"a blob too long in parts", append([]*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}}, slices.Repeat([]*pb.ItemPart{{Blob: make([]byte, partSize)}}, MaxItemBlob/partSize+1)...), CodeTooLarge},
	{"a blob without its end", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {Blob: make([]byte, partSize)}}, CodeMalformed},
	{"an empty blob", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {}}, CodeMalformed},
	{"a leaf in place of a blob", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {Leaf: []byte("leaf"), Blob: []byte("b")}}, CodeMalformed},
	{"announced twice", []*pb.ItemPart{{Leaf: []byte("leaf"), Blobs: 1}, {Blobs: 1, Blob: []byte("b")}}, CodeMalformed},
}

func TestHostileHandIn(t *testing.T) {
	node := &fakeNode{}
	v := startServer(t, "verifier/v1", node)
	conn := connTo(t, dialAs(t, "gateway/gw-1", v), v.path)
	for _, tt := range hostileItems {
		t.Run(tt.name, func(t *testing.T) {
			before := len(node.called())
			wantCode(t, "hand in", sendRaw(t, conn, answerHandIn, tt.send...), tt.want)
			if got := len(node.called()) == before+1; got != (tt.want == "") {
				t.Errorf("item taken = %v, want %v", got, tt.want == "")
			}
		})
	}
	wantCode(t, "nothing at all", sendRaw(t, conn, answerHandIn), CodeMalformed)
}

// TestTransfersAreBounded checks that each peer may transfer maxTransfers items at once,
// independently of other peers.
func TestTransfersAreBounded(t *testing.T) {
	v := startServer(t, "verifier/v1", &fakeNode{})
	conn := connTo(t, dialAs(t, "gateway/gw-1", v), v.path)
	end := holdOpen(t, conn, answerHandIn, maxTransfers, &pb.ItemPart{Leaf: []byte("slow"), Blobs: 1})
	testkit.Eventually(t, "all transfers begin", func() bool {
		v.transfers.mu.Lock()
		defer v.transfers.mu.Unlock()
		return slices.Equal(slices.Collect(maps.Values(v.transfers.active)), []int{maxTransfers})
	})
	wantCode(t, "one more transfer", sendRaw(t, conn, answerHandIn, &pb.ItemPart{Leaf: []byte("x")}), CodeRate)
	if err := dialAs(t, "gateway/gw-2", v).Verifier("v1").HandIn(t.Context(), itemOf("leaf", 5)); err != nil {
		t.Errorf("item of another gateway meanwhile: %v, want none", err)
	}
	end()
	testkit.Eventually(t, "the first gateway's transfers end", func() bool { return sendRaw(t, conn, answerHandIn, &pb.ItemPart{Leaf: []byte("x")}) == nil })
}

func TestHostileGetHanded(t *testing.T) {
	var sent []*pb.ItemPart // sent in place of the requested data
	var ids []byte
	s := NewServer(credentialsOf(t, "verifier/v1"), nil, everyone)
	s.grpc.RegisterService(service("AnswerService",
		[]grpc.MethodDesc{answerHanded.serve(func(context.Context, []byte) ([]byte, error) { return ids, nil })},
		answerGetHanded.serve(func(s *grpc.GenericServerStream[pb.GetHandedRequest, pb.ItemPart]) error {
			return sendAll(s.Send, sent)
		})), nil)
	c := dialAs(t, "server/s1", serve(t, "verifier/v1", s, testkit.Listen(t))).Verifier("v1")
	query, take := make([]byte, 32), func(Item) error { return nil }
	for _, tt := range hostileItems {
		t.Run(tt.name, func(t *testing.T) {
			if sent = tt.send; tt.want != "" {
				tt.want = CodeBadAnswer
			}
			wantCode(t, "GetHanded", c.GetHanded(t.Context(), query, [][]byte{idOf(Item{Leaf: tt.send[0].Leaf})}, take), tt.want)
		})
	}
	sent = []*pb.ItemPart{{Leaf: []byte("leaf")}, {Leaf: []byte("leaf")}}
	wantCode(t, "an item that was not asked for", c.GetHanded(t.Context(), query, [][]byte{query}, take), CodeBadAnswer)
	wantCode(t, "an item twice", c.GetHanded(t.Context(), query, [][]byte{idOf(Item{Leaf: []byte("leaf")})}, take), CodeBadAnswer)
	for _, size := range []int{31, 33, (MaxHanded + 1) * 32} {
		ids = make([]byte, size)
		wantCode(t, fmt.Sprintf("%d bytes of ids", size), errorOf(c.Handed(t.Context(), query)), CodeBadAnswer)
	}
}

func sendAll[M any](send func(*M) error, all []*M) error {
	for _, m := range all {
		if err := send(m); err != nil {
			return err
		}
	}
	return nil
}
