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

// Error codes that every node understands. They are stable across versions, and
// roles map them to exit codes. Those up to CodeRate are refusals by the
// ledger.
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
	CodeDeadline      = "deadline"    // outcome unknown, as for CodeUnavailable
	CodeInterrupted   = "interrupted"
	CodeInternal      = "internal"
	CodeBadAnswer     = "bad_answer" // set by the caller: the response violates a limit or its digest
)

// errorDomain marks a gRPC ErrorInfo as carrying a statnet code.
const errorDomain = "statnet"

// Error is an error that crosses the wire with its code.
type Error struct {
	Code string // one of the Code constants, or a role's own code
	Text string // for people; never contains patient data
	Op   string // set by the caller: operation and peer, such as "submit to verifier/v1"
}

// NewError returns an error for a handler to send to its caller.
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

// Is makes a remote cancellation or timeout match [context.Canceled] or
// [context.DeadlineExceeded].
func (e *Error) Is(target error) bool {
	return target == context.Canceled && e.Code == CodeInterrupted || target == context.DeadlineExceeded && e.Code == CodeDeadline
}

// Code returns the code of the [*Error] in err's chain, or "" if there is none.
func Code(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// refusedCertificate ends the text of an error that [Refused] matches. It must not change.
const refusedCertificate = "the node refused this node's certificate"

// Refused reports whether err shows that the peer is reachable but rejects this
// node, because its roster does not list it.
func Refused(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Code == CodeUnknownSigner || strings.HasSuffix(e.Text, refusedCertificate))
}

// GRPCStatus converts the error for gRPC, with the code in a status detail.
// Only CodeUnavailable maps to a gRPC code of its own, which makes the client
// retry.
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

// fromStatus converts the error of a call into an [*Error] that names the
// operation.
func fromStatus(op string, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*Error](err); ok { // detected locally, not by gRPC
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

// wrappings rewrite the text that gRPC and its transport put around a cause.
// Users need to see addresses and certificates, not protocol layers.
var wrappings = []struct{ from, to string }{
	{"transport: Error while dialing: ", ""},
	{"transport: authentication handshake failed: ", "TLS handshake: "},
	{"connection error: ", ""},
	{"error reading server preface: ", "no answer to the greeting: "},
	{"remote error: tls: bad certificate", refusedCertificate},
	{"remote error: tls: expired certificate", "the node finds this node's certificate expired"},
	{"context deadline exceeded", "no answer in time"},
}

// plainText strips gRPC's layers from one of its messages. For example, it
// reduces `rpc error: code = Unavailable desc = connection error: desc =
// "transport: Error while dialing: dial tcp 127.0.0.1:1: connect: connection
// refused"` to "dial tcp 127.0.0.1:1: connect: connection refused".
func plainText(s string) string {
	if i := strings.LastIndex(s, "desc = "); i >= 0 {
		s = strings.Trim(s[i+len("desc = "):], `"\`)
	}
	for _, w := range wrappings {
		s = strings.Replace(s, w.from, w.to, 1)
	}
	return s
}

// codeOf returns the code for a status without a statnet detail, which comes
// from gRPC itself or from a peer that is not statnet.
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

// contextStatus converts a plain context error to a gRPC status, and returns
// other errors unchanged.
func contextStatus(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return err
}

// cleanText truncates a peer's text, and applies [cleanWhole].
func cleanText(s string) string { return cleanWhole(s[:min(len(s), maxText)]) }

// cleanWhole replaces the characters of a peer's text that could forge a log line.
func cleanWhole(s string) string {
	s = strings.ToValidUTF8(s, "?")
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == utf8.RuneError {
			return '?'
		}
		return r
	}, s)
}
