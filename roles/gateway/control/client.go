package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"syscall"
)

// maxResponse bounds the response that Call decodes, in bytes.
const maxResponse = 64 << 20

// ErrNotRunning means that no process listens in the directory. The gateway is stopped, or is still
// opening its store.
var ErrNotRunning = errors.New("no gateway listens on the control socket")

// HandlerError is the error that the gateway's handler returned.
type HandlerError struct{ Text string }

// Error implements error.
func (e *HandlerError) Error() string { return e.Text }

// Call runs an operation that [Handle] registered in the gateway whose data_dir is dir.
func Call[Response any](ctx context.Context, dir, name string, request any) (response Response, err error) {
	err = exchange(ctx, dir, name, request, func(body io.Reader) error {
		text, err := io.ReadAll(io.LimitReader(body, maxResponse))
		if err != nil || len(text) == 0 { // a handler that fails writes nothing
			return err
		}
		return json.Unmarshal(text, &response)
	})
	return response, err
}

// Stream runs an operation that [HandleStream] registered and copies its response to w. The
// response is complete only if Stream returns nil.
func Stream(ctx context.Context, dir, name string, request any, w io.Writer) error {
	return exchange(ctx, dir, name, request, func(body io.Reader) error {
		_, err := io.Copy(w, body)
		return err
	})
}

// exchange sends one request on a connection of its own. The caller's ctx is the only deadline.
func exchange(ctx context.Context, dir, name string, request any, read func(io.Reader) error) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	conn, err := dial(ctx, dir)
	if errors.Is(err, ErrNotRunning) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return ErrNotRunning
	}
	if err != nil {
		return fmt.Errorf("connect to the gateway in %s: %w", dir, err)
	}
	defer conn.Close()
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://gateway/"+name, bytes.NewReader(body))
	if err != nil {
		return err
	}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	response, err := transport.RoundTrip(post)
	if err != nil {
		return fmt.Errorf("send %s to the gateway: %w", name, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("send %s to the gateway: got %s; restart the gateway if statnet was updated", name, response.Status)
	}
	if err := read(response.Body); err != nil {
		return fmt.Errorf("read the gateway's response to %s: %w", name, err)
	}
	return parseResult(response.Trailer.Get(resultTrailer))
}

func parseResult(result string) error {
	if result == resultOK {
		return nil
	}
	var text string
	if json.Unmarshal([]byte(result), &text) != nil {
		return errors.New("the gateway's response is incomplete")
	}
	return &HandlerError{text}
}
