package setup

import "statnet/roles/operator/provision"

// initWarnings returns what is valid in a new cluster but probably not meant.
func initWarnings(w *provision.Written) (warnings []string) {
	if len(w.Cluster.Officers) == 1 {
		warnings = append(warnings, "the cluster has one officer, whose key cannot be replaced if it is lost; name two officers in ward.yaml")
	}
	if len(w.Cluster.Policy) == 0 {
		warnings = append(warnings, "the policy has no rule, so every query will be refused; add one under policy in ward.yaml, or later with statnet policy grant")
	}
	if shared := w.Cluster.SharedComputerWarning(); shared != "" {
		warnings = append(warnings, shared)
	}
	return warnings
}
