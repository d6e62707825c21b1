//go:build next

package testkit

// keyCacheSuffix keeps the keys of builds with and without the tag next apart, as the demo does.
const keyCacheSuffix = "-next"
