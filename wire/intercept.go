package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"runtime/debug"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"statnet/crypto/pki"
)

// interceptUnary authorises a unary call, recovers from a panic in its handler,
// and translates its error.
func (s *Server) interceptUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (resp any, err error) {
	ctx, err = s.admit(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.untilStopped(ctx)
	defer cancel()
	defer func() {
		if err = s.translateError(ctx, info.FullMethod, recover(), err); err != nil {
			resp = nil // never send a partial response with an error
		}
	}()
	return handler(ctx, req)
}

// interceptStream does the same for a streaming call, and limits concurrent
// transfers.
func (s *Server) interceptStream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) (err error) {
	ctx, err := s.admit(ss.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	ctx, cancel := s.untilStopped(ctx)
	defer cancel()
	defer func() { err = s.translateError(ctx, info.FullMethod, recover(), err) }()
	end, err := s.transfers.acquire(ctx, info.FullMethod)
	if err != nil {
		return err
	}
	defer end()
	return handler(srv, &contextStream{ss, ctx})
}

type contextStream struct {
	grpc.ServerStream
	ctx context.Context // scoped to one call, as grpc.ServerStream requires
}

func (s *contextStream) Context() context.Context { return s.ctx }

// untilStopped returns a context that is also cancelled when Serve stops.
func (s *Server) untilStopped(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	release := context.AfterFunc(s.base, cancel)
	return ctx, func() { release(); cancel() }
}

// admitMember identifies the caller and authorises the call, denying by
// default. It consults the roster at every call, because a connection can
// outlive a node's removal.
func (s *Server) admitMember(ctx context.Context, method string) (context.Context, error) {
	id, err := peerIdentity(ctx)
	if err != nil {
		return nil, NewError(CodeNotAllowed, "%v", err)
	}
	if !s.isKnown(id.Path()) {
		s.log.Warn("refuse call", "peer", id.Path(), "method", method, "reason", "not in the roster")
		return nil, NewError(CodeUnknownSigner, "%s is not in the roster", id.Path())
	}
	if !mayCall(method, id.Role) {
		s.log.Warn("refuse call", "peer", id.Path(), "method", method, "reason", "role")
		return nil, NewError(CodeNotAllowed, "a %s may not call %s", id.Role, method)
	}
	ctx = context.WithValue(ctx, peerKey{}, id)
	if s.called != nil {
		s.called(ctx)
	}
	return ctx, nil
}

// peerIdentity returns the identity in the certificate that the handshake
// verified.
func peerIdentity(ctx context.Context) (pki.Identity, error) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return pki.Identity{}, errors.New("call without a peer")
	}
	info, ok := p.AuthInfo.(peerInfo)
	if !ok {
		return pki.Identity{}, errNoCertificate
	}
	return info.id, info.err
}

// translateError converts a handler's error or panic into the error that the
// caller may see.
func (s *Server) translateError(ctx context.Context, method string, panicked any, err error) error {
	if panicked == nil && err == nil {
		return nil
	}
	log := s.log.With("peer", PeerFrom(ctx).Path(), "method", method)
	if panicked != nil {
		return logPanic(log, panicked)
	}
	if s.base.Err() != nil && errors.Is(err, context.Canceled) {
		return NewError(CodeUnavailable, "node is stopping")
	}
	e, _ := errors.AsType[*Error](err)
	if e == nil && s.errors != nil {
		e = s.errors(err)
	}
	if e != nil {
		log.Debug("call refused", "err", e)
		return e
	}
	err = contextStatus(err)
	if _, ok := status.FromError(err); ok { // from gRPC itself, such as an oversized message
		return err
	}
	if errors.Is(err, io.EOF) {
		return NewError(CodeMalformed, "stream ended too early")
	}
	log.Error("call failed", "err", err)
	return errInternal
}

// errInternal is all that a caller learns about an error without a code.
var errInternal = NewError(CodeInternal, "internal error, see the log of this node")

// logPanic logs a panic and returns errInternal. It logs the stack but not the
// value, which may contain a peer's data. The text of a runtime error is safe,
// since it holds only indexes and types.
func logPanic(log *slog.Logger, panicked any) error {
	what := fmt.Sprintf("%T", panicked)
	if re, ok := panicked.(runtime.Error); ok {
		what = re.Error()
	}
	log.Error("handler panicked", "panic", what, "stack", string(debug.Stack()))
	return errInternal
}
