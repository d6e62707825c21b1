//go:build next

package program

// ownFlags are the flags that give the program the features with which its test was built.
var ownFlags = []string{"-tags=next"}
