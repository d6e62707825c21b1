package setup

import (
	"fmt"
	"os"
	"path/filepath"

	"statnet/config"
	"statnet/roles/node/provision"
)

// initWarnings returns what is valid in a new cluster but probably not meant. ward is nil unless
// wardFile has described it.
func initWarnings(w *provision.Written, ward *config.Ward, wardFile string) (warnings []string) {
	if len(w.Cluster.Officers) == 1 {
		warnings = append(warnings, "the cluster has one officer, whose key cannot be replaced if it is lost; name two officers in ward.yaml")
	}
	if len(w.Cluster.Policy) == 0 {
		warnings = append(warnings, "the policy has no rule, so every query will be refused; add one under policy in ward.yaml, or later with statnet policy grant")
	}
	if ward == nil {
		return warnings
	}
	for _, g := range ward.Gateways {
		for _, p := range g.Patches {
			if file := p.Source.File; liesBeside(wardFile, file) && !isRecording(filepath.Join(w.Dir, g.ID, file)) {
				warnings = append(warnings, fmt.Sprintf("%s lies beside %s, but %s looks for it in its own folder; copy the recording to %s",
					file, wardFile, g.ID, filepath.Join(w.Dir, g.ID, file)))
			}
		}
	}
	return warnings
}

// liesBeside reports whether a source's file is relative, and names a recording from the folder of wardFile.
func liesBeside(wardFile, file string) bool {
	isRelative := file != "" && !filepath.IsAbs(file)
	return isRelative && isRecording(filepath.Join(filepath.Dir(wardFile), file))
}

// isRecording reports whether path names a file, or a WFDB record without its extension.
func isRecording(path string) bool {
	_, asFile := os.Stat(path)
	_, asRecord := os.Stat(path + ".hea")
	return asFile == nil || asRecord == nil
}
