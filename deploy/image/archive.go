package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// repository is the name under which an engine loads the image. Engines complete a name without a
// host in different ways, and might then try to pull it.
const repository = "localhost/statnet"

// writeArchive writes the image to a file, as a tar archive of an OCI image layout.
func (r release) writeArchive(file string) error {
	tag := repository + ":" + strings.ReplaceAll(r.version, "+", "_") // a tag may not contain "+"
	if _, err := name.NewTag(tag, name.StrictValidation); err != nil {
		return fmt.Errorf("version %q: want a valid tag: %w", r.version, err)
	}
	img, err := r.image()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "statnet-image-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := writeLayout(dir, img, tag, v1.Platform{OS: "linux", Architecture: r.arch}); err != nil {
		return fmt.Errorf("write the layout: %w", err)
	}
	entries, err := readEntries(os.DirFS(dir))
	if err != nil {
		return err
	}
	var archive bytes.Buffer
	if err := writeTar(&archive, r.time, entries); err != nil {
		return err
	}
	return os.WriteFile(file, archive.Bytes(), 0o644)
}

// writeLayout writes an OCI image layout with one image. It adds the manifest.json that Docker reads
// unless it uses containerd's image store.
func writeLayout(dir string, img v1.Image, tag string, platform v1.Platform) error {
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	names := map[string]string{"org.opencontainers.image.ref.name": tag, "io.containerd.image.name": tag}
	if err := path.AppendImage(img, layout.WithPlatform(platform), layout.WithAnnotations(names)); err != nil {
		return err
	}
	m, err := img.Manifest()
	if err != nil {
		return err
	}
	blob := func(d v1.Descriptor) string { return "blobs/" + d.Digest.Algorithm + "/" + d.Digest.Hex }
	docker, err := json.Marshal(tarball.Manifest{{Config: blob(m.Config), RepoTags: []string{tag}, Layers: []string{blob(m.Layers[0])}}})
	if err != nil {
		return err
	}
	return path.WriteFile("manifest.json", docker, 0o644)
}

// entry is a member of a tar archive.
type entry struct {
	name  string // a directory's ends with a slash
	mode  int64
	owner int // user and group
	data  []byte
}

// readEntries returns the contents of a directory in lexical order, with modes that do not depend
// on the umask.
func readEntries(dir fs.FS) (entries []entry, err error) {
	err = fs.WalkDir(dir, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		e := entry{name: path + "/", mode: 0o755}
		if !d.IsDir() {
			e = entry{name: path, mode: 0o644}
			e.data, err = fs.ReadFile(dir, path)
		}
		entries = append(entries, e)
		return err
	})
	return entries, err
}

// writeTar writes the entries in their order, all with the same time.
func writeTar(w io.Writer, at time.Time, entries []entry) error {
	archive := tar.NewWriter(w)
	for _, e := range entries {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: e.name, Mode: e.mode, Uid: e.owner, Gid: e.owner, Size: int64(len(e.data)), ModTime: at, Format: tar.FormatUSTAR}
		if strings.HasSuffix(e.name, "/") {
			h.Typeflag = tar.TypeDir
		}
		if err := archive.WriteHeader(h); err != nil {
			return fmt.Errorf("pack %s: %w", e.name, err)
		}
		if _, err := archive.Write(e.data); err != nil {
			return fmt.Errorf("pack %s: %w", e.name, err)
		}
	}
	return archive.Close()
}
