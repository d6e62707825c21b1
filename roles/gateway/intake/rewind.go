package intake

import "statnet/config"

// Rewound returns the state from which a source resumes at the start of epoch k, once the store has set its later rows aside.
// It is nil for a patient without a source state. isDated is false if the source's times do not come from this
// machine's clock, as those of a file, which may rightly lie in the future.
func Rewound(state []byte, k int64) (rewound []byte, isDated bool) {
	kind := kindOf(state)
	if kind != sourceRadio && kind != config.SourceStream && !isSyntheticKind(kind) {
		return nil, len(state) == 0
	}
	was, _ := readState(kind, state) // an unreadable state starts afresh
	was.Stream.Newest = 0
	return sourceState{Kind: kind, Until: k * microsPerEpoch, Done: was.Done, Run: was.Run, Live: was.Live, Stream: was.Stream, Streams: was.Streams}.bytes(), true
}
