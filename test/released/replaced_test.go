package released

import (
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/test/level"
	"statnet/test/must"
)

// TestReplacedServer opens a cluster in which s4 took the place of s3. The results under the retired
// key and under the new one are read again.
func TestReplacedServer(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, "released-c37d8ccb/replaced")
	readFiles(t, dir)
	v := openVerifier(t, dir)
	var servers []string
	var retired uint64
	v.View(func(s *fsm.State) {
		retired = s.RetiredThrough()
		for _, server := range s.Cluster().Servers {
			servers = append(servers, server.ID)
		}
	})
	must.Equal(t, servers, []string{"s1", "s2", "s4"})
	must.Equal(t, retired, 1)
	for _, file := range []string{"answer-before.json", "answer.json"} {
		t.Run(file, func(t *testing.T) {
			want := readAnswer(t, filepath.Join(dir, file))
			sameRoot(t, v, want)
			readAgain(t, dir, v, want)
		})
	}
}
