package wire

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Codes that every node understands, stable across versions: a role maps them
// to exit codes. Those up to CodeRate come from the rules of the ledger.
const (
	CodeMalformed     = "malformed"
	CodeTooLarge      = "too_large"
	CodeUnknownSigner = "unknown_signer"
	CodeBadSignature  = "bad_signature"
	CodeWrongRole     = "wrong_role"
	CodePolicy        = "policy"
	CodePhase         = "phase"
	CodeLate          = "late"
	CodeStale         = "stale"
	CodeConflict      = "conflict"
	CodeInUse         = "in_use" // another machine has the same identity
	CodeDiskLow       = "disk_low"
	CodeRate          = "rate"
	CodeNotFound      = "not_found"
	CodeNotAllowed    = "not_allowed" // the peer's role may not call this method
	CodeUnavailable   = "unavailable" // outcome unknown: send the same bytes again
	CodeDeadline      = "deadline"    // outcome unknown, likewise
	CodeInterrupted   = "interrupted"
	CodeInternal      = "internal"
	CodeBadAnswer     = "bad_answer" // found here: the peer's answer broke a limit or its digest
)

// errorDomain marks an ErrorInfo as one of ours.
const errorDomain = "statnet"

// Error is an error that crosses the wire with its code.
type Error struct {
	Code string // one of the Code constants, or one of a role's own
	Text string // for people; never about a patient
	Op   string // at the caller: what was tried, on whom, e.g. "submit to verifier/v1"
}

// NewError makes an error for a handler to return.
func NewError(code, format string, args ...any) *Error {
	return &Error{Code: code, Text: fmt.Sprintf(format, args...)}
}

func (e *Error) Error() string {
	s := e.Code + ": " + e.Text
	if e.Op != "" {
		s = e.Op + ": " + s
	}
	return s
}

// Is makes errors.Is see through the wire for the two errors of context.
func (e *Error) Is(target error) bool {
	return target == context.Canceled && e.Code == CodeInterrupted || target == context.DeadlineExceeded && e.Code == CodeDeadline
}

// Code returns the code of an error from this package, "" of any other.
func Code(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// refusedCertificate ends the text of an error that [Refused] matches. It must not change.
const refusedCertificate = "the node refused this node's certificate"

// Refused reports whether the peer is there and lets this node in no more: its roster does not
// list it.
func Refused(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Code == CodeUnknownSigner || strings.HasSuffix(e.Text, refusedCertificate))
}

// GRPCStatus is how an Error leaves a handler: the code is in a detail. Of its own codes gRPC
// acts on one, and sends the call again.
func (e *Error) GRPCStatus() *status.Status {
	code := codes.Internal
	if e.Code == CodeUnavailable {
		code = codes.Unavailable
	}
	st := status.New(code, cleanText(e.Text))
	with, err := st.WithDetails(&errdetails.ErrorInfo{Reason: cleanText(e.Code), Domain: errorDomain})
	if err != nil {
		return st
	}
	return with
}

// fromStatus turns what a call returned into an *Error that says what was tried.
func fromStatus(op string, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*Error](err); ok { // already ours: found before anything was sent
		return &Error{Code: e.Code, Text: e.Text, Op: op}
	}
	st := status.Convert(contextStatus(err))
	out := &Error{Code: codeOf(st.Code()), Text: cleanText(st.Message()), Op: op}
	ours := false
	for _, d := range st.Details() {
		if info, ok := d.(*errdetails.ErrorInfo); ok && info.GetDomain() == errorDomain {
			out.Code, ours = cleanText(info.GetReason()), true
		}
	}
	if !ours {
		out.Text = plainText(out.Text)
	}
	return out
}

// wrappings are what gRPC and its transport write around a cause. Users
// need addresses and certificates, not the names of layers.
var wrappings = []struct{ from, to string }{
	{"transport: Error while dialing: ", ""},
	{"transport: authentication handshake failed: ", "TLS handshake: "},
	{"connection error: ", ""},
	{"error reading server preface: ", "no answer to the greeting: "},
	{"remote error: tls: bad certificate", refusedCertificate},
	{"remote error: tls: expired certificate", "the node finds this node's certificate expired"},
	{"context deadline exceeded", "no answer in time"},
}

// plainText is a text of gRPC's own without its layers: of
// `rpc error: code = Unavailable desc = connection error: desc = "transport:
// Error while dialing: dial tcp 127.0.0.1:1: connect: connection refused"` only
// "dial tcp 127.0.0.1:1: connect: connection refused" is left.
func plainText(s string) string {
	if i := strings.LastIndex(s, "desc = "); i >= 0 {
		s = strings.Trim(s[i+len("desc = "):], `"\`)
	}
	for _, w := range wrappings {
		s = strings.Replace(s, w.from, w.to, 1)
	}
	return s
}

// codeOf names a status that came without our detail: from gRPC itself, or
// from a peer that is not statnet.
func codeOf(c codes.Code) string {
	switch c {
	case codes.Unavailable:
		return CodeUnavailable
	case codes.DeadlineExceeded:
		return CodeDeadline
	case codes.Canceled:
		return CodeInterrupted
	case codes.ResourceExhausted:
		return CodeTooLarge // the only limit gRPC itself reports is on size
	case codes.PermissionDenied, codes.Unauthenticated:
		return CodeNotAllowed
	case codes.InvalidArgument:
		return CodeMalformed
	case codes.NotFound:
		return CodeNotFound
	}
	return CodeInternal
}

// contextStatus gives a bare context error its status; others pass.
func contextStatus(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return err
}

// cleanText bounds a peer's text and strips what could forge a log line.
func cleanText(s string) string {
	s = strings.ToValidUTF8(s[:min(len(s), maxText)], "?")
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == utf8.RuneError {
			return '?'
		}
		return r
	}, s)
}
