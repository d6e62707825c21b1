package table

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// openSignals parses the header comment of an OpenSignals file (BITalino, PLUX)
// and returns the microvolts per count of each ECG column. It returns nil for
// other files.
func openSignals(head [][]byte) map[int]float64 {
	for _, line := range head {
		var devices map[string]struct {
			Device                string
			Column, Label, Sensor []string // Label: columns of the sensors
			Resolution            []int    // bits of each column of a BITalino, or of each sensor of a biosignalsplux
		}
		if !isNote(line) || !bytes.Contains(line, []byte(`"sensor"`)) || json.Unmarshal(bytes.TrimLeft(line, "# "), &devices) != nil || len(devices) != 1 {
			continue
		}
		out := map[int]float64{}
		for _, d := range devices {
			volts := 3.0 / 1000 // supply by gain of the sensor
			if strings.Contains(strings.ToLower(d.Device), "bitalino") {
				volts = 3.3 / 1100
			}
			for i, sensor := range d.Sensor[:min(len(d.Sensor), len(d.Label))] {
				at := slices.Index(d.Column, d.Label[i])
				entry := at
				if len(d.Resolution) == len(d.Sensor) {
					entry = i
				}
				if strings.HasPrefix(sensor, "ECG") && at >= 0 && entry < len(d.Resolution) {
					out[at] = 1e6 * volts / float64(uint64(1)<<min(max(d.Resolution[entry], 1), 32))
				}
			}
		}
		return out
	}
	return nil
}
