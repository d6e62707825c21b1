// Package evaluate scores the events of package rhythm against labelled recordings. The accuracy tests and
// the fit of the rhythm model use it; the program does not.
package evaluate
