package filesource

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"statnet/config"
)

// CheckStream returns why it is not safe to follow the file of a patch, beside some others. A file may be missing.
// The error has no path, since that may have the patient's pseudonym.
func CheckStream(p config.Patch, others []config.Patch) error {
	target, _ := filepath.EvalSymlinks(p.Source.File) // "" if it is missing
	for _, path := range []string{p.Source.File, target} {
		if folder, err := os.Stat(filepath.Dir(path)); path != "" && err == nil && isWritableByAll(folder) {
			return errors.New("everybody may create files in its folder, and so imitate the patient; use a folder of your own")
		}
	}
	info, err := os.Stat(p.Source.File)
	for _, q := range others {
		other, _ := os.Stat(q.Source.File)
		if q.Patient != p.Patient && (q.Source.File == p.Source.File || os.SameFile(info, other)) {
			return errors.New("its file is also that of " + q.ID + "; give each patient her own")
		}
	}
	switch {
	case err != nil: // opening it reports that
	case !info.Mode().IsRegular() && info.Mode().Type() != fs.ModeNamedPipe:
		return errors.New("its file is neither a named pipe nor a regular file")
	case isWritableByAll(info):
		return errors.New("everybody may write to its file, and so imitate the patient; run chmod o-w on it")
	}
	return nil
}

// locateStreams makes the paths of the streams of the gateways that run here absolute, and checks their files.
func (c NewCluster) locateStreams(runsHere func(gateway string) bool) (refused faults) {
	var earlier []config.Patch
	for _, g := range c.Ward.Gateways {
		for i := range g.Patches {
			if p := &g.Patches[i]; p.Source.IsStream() && runsHere(g.ID) {
				p.Source.File = c.Locate(p.Source)
				refused.add(p, CheckStream(*p, earlier))
				earlier = append(earlier, *p)
			}
		}
	}
	return refused
}

// isWritableByAll is false on Windows, whose modes do not show who may write.
func isWritableByAll(info fs.FileInfo) bool {
	return runtime.GOOS != "windows" && info.Mode()&0o002 != 0
}
