// Package browser tests the pages of statnet dashboard in a real Chromium. Run it with
//
//	make browser
//
// which installs the browser, and the rules of accessibility that pages are held to, if
// they are missing. `make screenshot` uses the same browser for the picture in the README.
package browser
