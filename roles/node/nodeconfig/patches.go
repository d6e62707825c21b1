package nodeconfig

import (
	"slices"

	"statnet/config"
	"statnet/internal/disk"
)

// EditPatches replaces the patches of a node.yaml by those that edit returns for the present ones;
// see [config.WithPatches] and [disk.EditFile]. No other edit runs meanwhile. A running gateway
// takes the change over when it reloads. An adapter's address, unless empty, is added by [config.WithAdapter].
func EditPatches(file, adapter string, edit func([]config.Patch) ([]config.Patch, error)) (changed bool, err error) {
	return disk.EditFile(file, func(data []byte) ([]byte, error) {
		n, err := config.ParseNode(file, data)
		if err != nil {
			return nil, err
		}
		patches, err := edit(n.Patches)
		if err != nil {
			return nil, err
		}
		return config.WithPatches(file, config.WithAdapter(data, adapter), patches)
	})
}

// RemovePatches removes a patient's entries from a node.yaml, and reports whether there were
// any.
func RemovePatches(file, patient string) (removed bool, err error) {
	return EditPatches(file, "", func(patches []config.Patch) ([]config.Patch, error) {
		return slices.DeleteFunc(patches, func(p config.Patch) bool { return p.Patient == patient }), nil
	})
}
