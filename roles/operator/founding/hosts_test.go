package founding

import (
	"regexp"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestEveryMachineNamesAMistypedHostBeforeItSendsAnything uses a name that is refused without a name server.
func TestEveryMachineNamesAMistypedHostBeforeItSendsAnything(t *testing.T) {
	const warning = "warning: this machine cannot resolve c..example (no such host)"
	good := studyFile(t)
	mistyped := regexp.MustCompile(`servers: .*`).ReplaceAllString(good, "servers: [{id: s1, host: c..example}]")
	for file, want := range map[string]int{good: 0, mistyped: 1} {
		coordinator := newParty(t, file).up(t)
		token := coordinator.tokens(t)["res"]
		beforeTokens, _, _ := strings.Cut(coordinator.said(), "statnet enroll")
		must.Equal(t, strings.Count(beforeTokens, warning), want)
		beforeWaiting, _, _ := strings.Cut(newParty(t, file).enroll(t, token).expect(t, waitingFor).said(), waitingFor)
		must.Equal(t, strings.Count(beforeWaiting, warning), want)
		_ = coordinator.interrupt()
	}
}
