//go:build linux

package radio

import (
	"errors"
	"fmt"
	"slices"
	"time"

	goble "github.com/go-ble/ble"

	"statnet/ecg/ble"
)

// refusalWindow is how long after a refused Security Request a patch may end its
// link because of the refusal. The Security Manager's timeout is 30 s.
const refusalWindow = time.Minute

// outOfRange is the text of a link that ended by its supervision timeout.
const outOfRange = "HCI reason 08"

// needsPairing reports whether a request was refused because the link is not
// encrypted, or not with a key that the patch accepts.
func needsPairing(err error) bool {
	var refused goble.ATTError
	return errors.As(err, &refused) && slices.Contains([]goble.ATTError{
		goble.ErrAuthentication, goble.ErrAuthorization, goble.ErrInsuffEnc, goble.ErrInsuffEncrKeySize}, refused)
}

// pairingAdvice is the text of [ble.CausePairing]. The symptom comes last, because
// a long text is cut.
func (l *link) pairingAdvice(symptom string) string {
	return fmt.Sprintf("run statnet patch pair %s, then set radio.stack: kernel and the patch's paired: true in node.yaml (%s)", l.patch.Address, symptom)
}

// blamePairing returns [ble.CausePairing] for a link that ended early after its
// patch had sent a Security Request, and any other cause unchanged. A patch that
// streams despite the refusal is not affected.
func (l *link) blamePairing(cause ble.Cause, text string) (ble.Cause, string) {
	c, ok := l.client.(*rawClient)
	if !ok || !c.askedToPair.Load() || l.sleep || l.streamed() >= refusalWindow || text == outOfRange {
		return cause, text
	}
	switch cause {
	case ble.CauseDisconnected, ble.CauseStalled, ble.CauseSetup, ble.CauseStart:
		return ble.CausePairing, l.pairingAdvice("Security Request refused, then " + text)
	}
	return cause, text
}
