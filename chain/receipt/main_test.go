package receipt_test

import (
	"flag"
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/level"
)

func TestMain(m *testing.M) {
	flag.Parse()
	fsmtest.SkipsRestoreCheck = level.Quick()
	m.Run()
}
