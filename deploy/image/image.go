package main

import (
	"bytes"
	"compress/gzip"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// user is the ID of the image's user and group. Other images without root use the same, and no
// distribution gives it to a person. Users' volumes belong to it, so it must not change.
const user = 65532

// machines lists the architectures for which an image can be built.
var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// release describes the input of an image.
type release struct {
	program, licence, notices string // paths

	arch    string
	version string
	time    time.Time
}

// image returns the image, which has one layer.
func (r release) image() (v1.Image, error) {
	layer, err := r.layer()
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	if base, err = mutate.ConfigFile(base, r.config()); err != nil {
		return nil, err
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: r.time}, CreatedBy: "make release"}})
}

func (r release) config() *v1.ConfigFile {
	return &v1.ConfigFile{
		OS: "linux", Architecture: r.arch, Created: v1.Time{Time: r.time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint: []string{"statnet", "up", "--dir", "/data"},
			User:       fmt.Sprintf("%d:%d", user, user),                                                      // numeric, so that an orchestrator can tell that it is not root
			Env:        []string{"PATH=/usr/bin", "STATNET_CONFIG=/data/operator/node.yaml", "container=oci"}, // no --config for the operator; up prints the logs
			WorkingDir: "/data",
			Volumes:    map[string]struct{}{"/data": {}},
			Labels: map[string]string{
				"org.opencontainers.image.title":    "statnet",
				"org.opencontainers.image.version":  r.version,
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	}
}

// layer returns the image's file system.
func (r release) layer() (v1.Layer, error) {
	files := map[string][]byte{}
	for _, path := range []string{r.program, r.licence, r.notices} {
		var err error
		if files[path], err = os.ReadFile(path); err != nil {
			return nil, err
		}
	}
	if err := checkProgram(files[r.program], r.arch); err != nil {
		return nil, fmt.Errorf("check %s: %w", r.program, err)
	}
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	err := writeTar(zip, r.time, []entry{
		{name: "data/", mode: 0o700, owner: user}, // a new volume inherits the owner
		{name: "etc/", mode: 0o755},
		{name: "etc/group", mode: 0o644, data: fmt.Appendf(nil, "root:x:0:\nstatnet:x:%d:\n", user)},
		{name: "etc/passwd", mode: 0o644, data: fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\nstatnet:x:%d:%d::/tmp:/sbin/nologin\n", user, user)},
		{name: "tmp/", mode: 0o1777}, // for the sockets on which nodes report readiness
		{name: "usr/", mode: 0o755},
		{name: "usr/bin/", mode: 0o755},
		{name: "usr/bin/statnet", mode: 0o755, data: files[r.program]},
		{name: "usr/share/", mode: 0o755},
		{name: "usr/share/doc/", mode: 0o755},
		{name: "usr/share/doc/statnet/", mode: 0o755},
		{name: "usr/share/doc/statnet/LICENSE", mode: 0o644, data: files[r.licence]},
		{name: "usr/share/doc/statnet/THIRD-PARTY-NOTICES.txt", mode: 0o644, data: files[r.notices]},
	})
	if err != nil {
		return nil, err
	}
	if err := zip.Close(); err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed.Bytes())), nil }
	return tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
}

// checkProgram returns an error unless the program can run in an image of the architecture, which
// has no dynamic linker.
func checkProgram(program []byte, arch string) error {
	want, ok := machines[arch]
	if !ok {
		return fmt.Errorf("architecture %q: want amd64 or arm64", arch)
	}
	f, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return fmt.Errorf("want a program for Linux: %w", err)
	}
	if f.Machine != want {
		return fmt.Errorf("built for %v, want %v", f.Machine, want)
	}
	if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return errors.New("linked dynamically, want a build with CGO_ENABLED=0")
	}
	return nil
}
