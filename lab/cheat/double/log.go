package double

import (
	"log/slog"

	"statnet/lab/cheat"
)

// logAttempt logs what a double tried and the response, for the demo to show. The line holds no
// heartbeat and no key.
func logAttempt(log *slog.Logger, what string, err error) {
	hears := "done"
	if err != nil {
		hears = err.Error()
	}
	log.Warn(cheat.Mark, "tries", what, "hears", hears)
}
