package patient

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"statnet/internal/cli"
)

// utf8Mark is the byte order mark, without which spreadsheets misread µ.
const utf8Mark = "\ufeff"

// tables writes CSV files below a folder, one after another.
type tables struct {
	ctx  context.Context
	dir  string
	rows int // total over all files

	name string // of the open file
	file *os.File
	csv  *csv.Writer
}

// add writes a row to the named file, starting the file with head if it is new. The rows of one
// file must be added consecutively.
func (t *tables) add(name string, head []string, cells ...any) error {
	if name != t.name {
		if err := t.begin(name, head); err != nil {
			return err
		}
	}
	t.rows++
	out := make([]string, len(cells))
	for i, c := range cells {
		out[i] = cli.CSVCell(fmt.Sprint(c))
	}
	return t.csv.Write(out)
}

func (t *tables) begin(name string, head []string) error {
	if err := errors.Join(t.close(), t.ctx.Err()); err != nil {
		return err
	}
	path := filepath.Join(t.dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	t.name, t.file, t.csv = name, file, csv.NewWriter(file)
	_, err = file.WriteString(utf8Mark)
	return errors.Join(err, t.csv.Write(head))
}

func (t *tables) close() error {
	if t.file == nil {
		return nil
	}
	t.csv.Flush()
	err := errors.Join(t.csv.Error(), t.file.Close())
	t.file, t.name = nil, ""
	return err
}
