//go:build next

package zk

// System is the proof system of new keys.
const System = System3
