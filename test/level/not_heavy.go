//go:build !e2e && !long

package level

const hasHeavyTag = false
