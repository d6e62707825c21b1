// Package browser tests the pages of statnet dashboard in a real Chromium. Run it with
//
//	make browser
//
// which installs the browser, and the accessibility rules that pages must meet, if
// they are missing. `make screenshot` uses the same browser for the picture in the README.
package browser
