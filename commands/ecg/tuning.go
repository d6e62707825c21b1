package ecg

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/goccy/go-yaml"

	"statnet/ecg"
	"statnet/internal/cli"
)

// maxTuningBytes bounds a tuning file. It has 18 keys, and the parser's time grows with the square of their number.
const maxTuningBytes = 16 << 10

// readTuning reads detector constants from a YAML file. Absent keys take the
// published Pan-Tompkins values. An empty path selects [ecg.DefaultTuning].
func readTuning(path string) (t ecg.Tuning, err error) {
	if path == "" {
		return ecg.DefaultTuning(), nil
	}
	data, err := readAtMost(path, maxTuningBytes)
	if err != nil {
		return t, badInput(fmt.Errorf("read tuning: %w", err), "ls "+cli.QuotePath(filepath.Dir(path)))
	}
	// Strict: an unknown or repeated key is an error with its line.
	if err := yaml.UnmarshalWithOptions(data, &t, yaml.Strict()); err != nil {
		return t, badInput(fmt.Errorf("read tuning %s: %.300s", path, yaml.FormatError(err, false, false)), "write e.g. `threshold_v: 48` on a line")
	}
	if err := t.Validate(); err != nil {
		return t, badInput(fmt.Errorf("read tuning %s: %w", path, err), "correct "+path)
	}
	return t, nil
}

func readAtMost(path string, limit int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if len(data) > limit {
		return nil, fmt.Errorf("%s is longer than %d KiB", path, limit>>10)
	}
	return data, err
}
