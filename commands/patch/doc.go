// Package patch is the operator's side of Bluetooth patches: which kinds there
// are, which ones are in range, and whether one works.
//
//	statnet patch list            profiles: built-in, and those of files
//	statnet patch scan ──order──▶ radio child ──seen──▶ a table, lines for node.yaml
//	statnet patch pair ──D-Bus──▶ bluetoothd  ──bond──▶ a line for node.yaml
//	statnet patch test ──order──▶ radio child ──data──▶ rate, beats, gaps
//
// The kernel stack shares the adapter with a running gateway; raw HCI serves one program. Only
// pairing stores anything, and no sample leaves this process: what is printed about a heart is its
// rate.
package patch
