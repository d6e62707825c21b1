//go:build e2e && linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"os"
	"runtime"
	"sync"
	"time"

	"statnet/chain/blob"
	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
)

// Request and Reply serve every method: net/rpc wants exported names.
type Request struct {
	Method   string
	Leaf     []byte // Submit, Forward: a leaf; PushNote: a note; Meet: a standing; PutBlob: a blob behind its digest; GetBlob: a digest
	From, To uint64
	Max      int
	Wait     time.Duration // deadline
}

// Reply is a method's response. Err is empty on success; Code is set if the error is a refusal.
type Reply struct {
	Err    string
	Code   fsm.Code
	Index  uint64
	Data   []byte
	List   [][]byte
	Status consensus.Status
	Digest record.Hash // of the state, together with Status.Size
	Stats  map[string]int
}

// API is a node's for its peers and for the test.
type API struct {
	node *consensus.Node
	marks
}

// Call answers any request. The error of a method is in the reply: an RPC error would lose its
// kind.
func (a *API) Call(q Request, r *Reply) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.Wait)
	defer cancel()
	err := a.answer(ctx, q, r)
	if err == nil {
		return nil
	}
	r.Err = err.Error()
	if refusal, ok := fsm.AsRefusal(err); ok {
		r.Code = refusal.Code
	}
	return nil
}

func (a *API) answer(ctx context.Context, q Request, r *Reply) (err error) {
	switch n := a.node; q.Method {
	case "Submit":
		key := record.LeafHash(q.Leaf)
		err = a.marked(fmt.Sprintf("%x", key[:8]), func() (err error) { r.Index, err = n.Submit(ctx, q.Leaf); return err })
	case "PutBlob":
		err = a.marked("blob", func() error { return n.PutBlob(blob.Digest(q.Leaf[:32]), q.Leaf[32:]) })
	case "GetBlob":
		r.Data, err = n.Blobs().Get(blob.Digest(q.Leaf[:32]), blob.MaxBlob)
	case "Forward":
		r.Index, err = n.Lead(ctx, q.Leaf)
	case "PushNote":
		err = n.AcceptNote(ctx, q.Leaf)
	case "Meet":
		r.Data, err = n.Meet(ctx, q.Leaf)
	case "ClaimTime":
		r.Data, err = n.Claim(ctx, q.From)
	case "Entries":
		r.List, err = n.Entries(q.From, q.Max)
	case "Root":
		r.Data, err = n.Root(q.From)
	case "Consistency":
		r.List, err = n.Consistency(q.From, q.To)
	case "Status":
		r.status(n)
	case "Held":
		r.Stats, err = held()
	default:
		err = fmt.Errorf("no method %s", q.Method)
	}
	return err
}

// status is the node's, with the digest of the state it describes.
func (r *Reply) status(n *consensus.Node) {
	for size := uint64(0); ; {
		r.Status = n.Status()
		n.View(func(st *fsm.State) { r.Digest, size = st.Digest(), st.Size() })
		if size == r.Status.Size { // nothing came in between
			r.Data = n.Checkpoint()
			return
		}
	}
}

// held measures the resources that the process holds after a garbage collection.
func held() (map[string]int, error) {
	runtime.GC()
	runtime.GC() // finalizers of the first have run
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	fds, err := os.ReadDir("/proc/self/fd")
	return map[string]int{"heap": int(m.HeapAlloc), "descriptors": len(fds), "goroutines": runtime.NumGoroutine()}, err
}

// marks is the file whose writes show, in a trace of system calls, when something leaves the
// node; nil for none.
type marks struct{ file *os.File }

func (m marks) mark(what string, key any) {
	if m.file != nil {
		fmt.Fprintln(m.file, what, key)
	}
}

// marked writes when something begins, and when it is about to be acknowledged.
func (a *API) marked(key string, do func() error) error {
	a.mark("begin", key)
	err := do()
	if err == nil {
		a.mark("ack", key)
	}
	return err
}

// remote is a node's API, dialled when it is needed.
type remote struct {
	network, addr string

	mu     sync.Mutex
	client *rpc.Client
}

var errSilent = errors.New("no answer in time")

// call makes one call within ctx.
func (r *remote) call(ctx context.Context, method string, q Request) (Reply, error) {
	var reply Reply
	c, err := r.dial(ctx)
	if err != nil {
		return reply, err
	}
	q.Method, q.Wait = method, 10*time.Second
	if d, ok := ctx.Deadline(); ok {
		q.Wait = time.Until(d)
	}
	call := c.Go("API.Call", q, &reply, make(chan *rpc.Call, 1))
	select {
	case <-call.Done:
		if call.Error != nil {
			r.drop(c)
			return Reply{}, call.Error
		}
	case <-ctx.Done():
		r.drop(c)
		return Reply{}, fmt.Errorf("%s at %s: %w", method, r.addr, errSilent)
	}
	switch {
	case reply.Code != "":
		return reply, &fsm.Refusal{Code: reply.Code, Text: reply.Err}
	case reply.Err != "":
		return reply, errors.New(reply.Err)
	}
	return reply, nil
}

func (r *remote) dial(ctx context.Context) (*rpc.Client, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.client != nil {
		return r.client, nil
	}
	conn, err := (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, r.network, r.addr)
	if err != nil {
		return nil, err
	}
	r.client = rpc.NewClient(conn)
	return r.client, nil
}

// hangUp drops the connection; the next call dials again.
func (r *remote) hangUp() {
	r.mu.Lock()
	c := r.client
	r.mu.Unlock()
	if c != nil {
		r.drop(c)
	}
}

func (r *remote) drop(c *rpc.Client) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.client == c {
		r.client = nil
	}
	_ = c.Close()
}

// peers implements consensus.Peers over remotes.
type peers struct {
	consensus.Peers // nothing else is asked

	to map[string]*remote
	marks
}

func (p *peers) call(ctx context.Context, id, method string, q Request) (Reply, error) {
	if p.to[id] == nil { // a returning verifier calls its own address
		return Reply{}, errors.New("no link to " + id)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return p.to[id].call(ctx, method, q)
}

// Forward implements consensus.Peers.
func (p *peers) Forward(ctx context.Context, id string, leaf []byte) (uint64, error) {
	r, err := p.call(ctx, id, "Forward", Request{Leaf: leaf})
	return r.Index, err
}

// PushNote implements consensus.Peers.
func (p *peers) PushNote(ctx context.Context, id string, data []byte) error {
	if cp, err := note.ParseUnverified(data); err == nil {
		p.mark("note", cp.Size)
	}
	_, err := p.call(ctx, id, "PushNote", Request{Leaf: data})
	return err
}

// ClaimTime implements consensus.Peers.
func (p *peers) ClaimTime(ctx context.Context, id string, previous uint64) ([]byte, error) {
	r, err := p.call(ctx, id, "ClaimTime", Request{From: previous})
	return r.Data, err
}

// Meet implements consensus.Peers.
func (p *peers) Meet(ctx context.Context, id string, standing []byte) ([]byte, error) {
	r, err := p.call(ctx, id, "Meet", Request{Leaf: standing})
	return r.Data, err
}

// Checkpoint implements consensus.Peers.
func (p *peers) Checkpoint(ctx context.Context, id string) ([]byte, error) {
	r, err := p.call(ctx, id, "Status", Request{})
	return r.Data, err
}

// FetchLeaves implements consensus.Peers.
func (p *peers) FetchLeaves(ctx context.Context, id string, from uint64, max int) ([][]byte, error) {
	r, err := p.call(ctx, id, "Entries", Request{From: from, Max: max})
	return r.List, err
}

// Root implements consensus.Peers.
func (p *peers) Root(ctx context.Context, id string, size uint64) ([]byte, error) {
	r, err := p.call(ctx, id, "Root", Request{From: size})
	return r.Data, err
}

// Consistency implements consensus.Peers.
func (p *peers) Consistency(ctx context.Context, id string, from, to uint64) ([][]byte, error) {
	r, err := p.call(ctx, id, "Consistency", Request{From: from, To: to})
	return r.List, err
}
