package ledger

const MaxEntryBytes = maxEntryBytes

var RemoveTemp = &removeTemp

func (l *Ledger) StateFile() string { return l.stateFile() }
