// Package intake brings heartbeats from the patches to the gateway's store.
//
//	record, list, synthetic ECG ──source──┐
//	statnet radio ──hub──▶ reception ─────┴─batches──▶ Collector ──▶ store.Buffer ──▶ store (bbolt)
//
// The last six minutes of ECG are in memory. What is left of them, ecg/strip says.
//
// Each patch has one source, which runs in its own goroutine and resumes from the
// state that was stored with its last batch. Sources start and stop with node.yaml and the
// policy, each without disturbing the others (reassign.go). Log lines and status name a patch by
// its id in node.yaml, never a patient, and carry no heartbeat.
//
// R peaks are found by package ecg, Bluetooth frames are read by ecg/ble, and
// the process that owns the adapter is started by package bluetooth.
package intake
