// Package intake receives heartbeats from patches, streams, files and synthetic sources, and writes them
// to the gateway's store.
//
//	record, list, synthetic ECG ──source──┐
//	statnet radio ──hub──▶ reception ─────┼─batches──▶ Collector ──▶ store.Buffer ──▶ store (bbolt)
//	pipe, growing file ─────▶ reception ──┘
//
// The last six minutes of ECG are held in memory. Package ecg/strip decides which parts are
// stored.
//
// Each patch has one source, which runs in its own goroutine and resumes from the state stored
// with its last batch. Sources start and stop independently as node.yaml and the policy change
// (reassign.go). Logs and status identify a patch by its id in node.yaml, never by patient, and
// contain no heartbeat.
//
// Package ecg detects R peaks, ecg/ble decodes Bluetooth frames, package bluetooth starts
// the process that owns the adapter, and package stream reads the lines of a stream.
package intake
