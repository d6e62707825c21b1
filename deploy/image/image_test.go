package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"statnet/test/must"
	"statnet/test/testkit"
)

var commitTime = time.Date(2026, 11, 18, 10, 0, 0, 0, time.UTC)

// elfFile returns the headers of a program with one segment.
func elfFile(t *testing.T, machine elf.Machine, segment elf.ProgType) []byte {
	t.Helper()
	h := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1, Ehsize: 64, Phoff: 64, Phentsize: 56, Phnum: 1}
	copy(h.Ident[:], elf.ELFMAG+"\x02\x01\x01") // 64 bits, little-endian, version 1
	file, err := binary.Append(nil, binary.LittleEndian, struct {
		elf.Header64
		elf.Prog64
	}{h, elf.Prog64{Type: uint32(segment)}})
	must.OK(t, err)
	return file
}

// newRelease writes the inputs of an image to a new directory.
func newRelease(t *testing.T, arch string, program []byte) release {
	t.Helper()
	write := func(text string) string { return testkit.Write(t, filepath.Join(t.TempDir(), "input"), text) }
	return release{program: write(string(program)), licence: write("the licence"), notices: write("the notices"),
		arch: arch, version: "1.2.0+0123abcd", time: commitTime}
}

func archiveOf(t *testing.T, r release) []byte {
	t.Helper()
	file := filepath.Join(t.TempDir(), "statnet.oci.tar")
	must.OK(t, r.writeArchive(file))
	return testkit.Read(t, file)
}

// untar returns the headers of a tar archive in order, and its contents by name.
func untar(t *testing.T, archive []byte) (headers []*tar.Header, files map[string][]byte) {
	t.Helper()
	files = map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return headers, files
		}
		must.OK(t, err)
		headers = append(headers, h)
		files[h.Name], err = io.ReadAll(r)
		must.OK(t, err)
	}
}

// descriptor and process hold fields of the OCI image specification, version 1.1.
type descriptor struct {
	MediaType, Digest string
	Size              int
	Annotations       map[string]string
	Platform          struct{ OS, Architecture string }
}

type process struct {
	Entrypoint, Cmd, Env []string
	User, WorkingDir     string
	Volumes              map[string]struct{}
}

// unpacked is the one image of an archive.
type unpacked struct {
	manifest descriptor
	config   struct {
		OS, Architecture string
		Created          time.Time
		Config           process
		RootFS           struct {
			DiffIDs []string `json:"diff_ids"`
		}
	}
	headers []*tar.Header
	files   map[string][]byte
}

func digestOf(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

// unpack reads an archive without the library that wrote it. It checks the media type, size and
// digest of every blob.
func unpack(t *testing.T, archive []byte) (u unpacked) {
	t.Helper()
	_, layout := untar(t, archive)
	blob := func(d descriptor, mediaType string) []byte {
		data := layout["blobs/"+strings.Replace(d.Digest, ":", "/", 1)]
		must.Equal(t, d.MediaType, "application/vnd.oci.image."+mediaType)
		must.Equal(t, len(data), d.Size)
		must.Equal(t, digestOf(data), d.Digest)
		return data
	}
	var parts struct {
		ImageLayoutVersion string
		Manifests, Layers  []descriptor
		Config             descriptor
	}
	must.OK(t, json.Unmarshal(layout["oci-layout"], &parts))
	must.Equal(t, parts.ImageLayoutVersion, "1.0.0")
	must.OK(t, json.Unmarshal(layout["index.json"], &parts))
	must.Equal(t, len(parts.Manifests), 1)
	u.manifest = parts.Manifests[0]
	must.OK(t, json.Unmarshal(blob(u.manifest, "manifest.v1+json"), &parts))
	must.OK(t, json.Unmarshal(blob(parts.Config, "config.v1+json"), &u.config))
	must.Equal(t, len(parts.Layers), 1)
	zip, err := gzip.NewReader(bytes.NewReader(blob(parts.Layers[0], "layer.v1.tar+gzip")))
	must.OK(t, err)
	layer, err := io.ReadAll(zip)
	must.OK(t, err)
	must.Equal(t, u.config.RootFS.DiffIDs, []string{digestOf(layer)})
	u.headers, u.files = untar(t, layer)
	return u
}

func TestImageRunsUpAsAUserWhoOwnsOnlyTheVolume(t *testing.T) {
	for arch, machine := range map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64} {
		program := elfFile(t, machine, elf.PT_LOAD)
		u := unpack(t, archiveOf(t, newRelease(t, arch, program)))
		must.Equal(t, u.manifest.Annotations["org.opencontainers.image.ref.name"], "localhost/statnet:1.2.0_0123abcd")
		must.Equal(t, u.manifest.Platform.OS+"/"+u.manifest.Platform.Architecture, "linux/"+arch)
		must.Equal(t, u.config.OS+"/"+u.config.Architecture, "linux/"+arch)
		must.Equal(t, u.config.Created, commitTime)
		must.Equal(t, u.config.Config, process{
			Entrypoint: []string{"statnet", "up", "--dir", "/data"}, Env: []string{"PATH=/usr/bin", "STATNET_CONFIG=/data/operator/node.yaml", "container=oci"},
			User: "65532:65532", WorkingDir: "/data", Volumes: map[string]struct{}{"/data": {}},
		})
		var listing []string
		for _, h := range u.headers {
			must.Equal(t, h.ModTime.UTC(), commitTime)
			listing = append(listing, fmt.Sprintf("%v %d:%d %s", h.FileInfo().Mode(), h.Uid, h.Gid, h.Name))
		}
		must.Equal(t, listing, []string{
			"drwx------ 65532:65532 data/",
			"drwxr-xr-x 0:0 etc/",
			"-rw-r--r-- 0:0 etc/group",
			"-rw-r--r-- 0:0 etc/passwd",
			"dtrwxrwxrwx 0:0 tmp/",
			"drwxr-xr-x 0:0 usr/",
			"drwxr-xr-x 0:0 usr/bin/",
			"-rwxr-xr-x 0:0 usr/bin/statnet",
			"drwxr-xr-x 0:0 usr/share/",
			"drwxr-xr-x 0:0 usr/share/doc/",
			"drwxr-xr-x 0:0 usr/share/doc/statnet/",
			"-rw-r--r-- 0:0 usr/share/doc/statnet/LICENSE",
			"-rw-r--r-- 0:0 usr/share/doc/statnet/THIRD-PARTY-NOTICES.txt",
		})
		must.Equal(t, u.files["usr/bin/statnet"], program)
		must.Equal(t, string(u.files["usr/share/doc/statnet/LICENSE"]), "the licence")
		must.Equal(t, string(u.files["usr/share/doc/statnet/THIRD-PARTY-NOTICES.txt"]), "the notices")
	}
}

func TestSameInputsGiveTheSameBytes(t *testing.T) {
	program := elfFile(t, elf.EM_X86_64, elf.PT_LOAD)
	archive := archiveOf(t, newRelease(t, "amd64", program))
	must.Equal(t, digestOf(archiveOf(t, newRelease(t, "amd64", program))), digestOf(archive))
	headers, _ := untar(t, archive)
	for _, h := range headers { // two builds in one second would hide the clock, and one process the umask
		must.Equal(t, h.ModTime.UTC(), commitTime)
		must.Equal(t, h.Mode, map[byte]int64{tar.TypeDir: 0o755, tar.TypeReg: 0o644}[h.Typeflag])
	}
}

func TestDockersManifestNamesTheSameImage(t *testing.T) {
	archive := archiveOf(t, newRelease(t, "amd64", elfFile(t, elf.EM_X86_64, elf.PT_LOAD)))
	tag, err := name.NewTag("localhost/statnet:1.2.0_0123abcd")
	must.OK(t, err)
	img, err := tarball.Image(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }, &tag)
	must.OK(t, err)
	layers, err := img.Layers()
	must.OK(t, err)
	must.Equal(t, len(layers), 1)
	id, err := layers[0].DiffID()
	must.OK(t, err)
	must.Equal(t, []string{id.String()}, unpack(t, archive).config.RootFS.DiffIDs)
}

func TestInputsThatCouldNotRunAreRefused(t *testing.T) {
	dynamic := newRelease(t, "amd64", elfFile(t, elf.EM_X86_64, elf.PT_INTERP))
	for says, spoil := range map[string]func(*release){
		"built for EM_X86_64, want EM_AARCH64": func(r *release) { r.arch = "arm64" },
		`architecture "armv6"`:                 func(r *release) { r.arch = "armv6" },
		"want a program for Linux":             func(r *release) { r.program = r.licence },
		"linked dynamically":                   func(r *release) { r.program = dynamic.program },
		`version "1.0~dirty"`:                  func(r *release) { r.version = "1.0~dirty" },
		`version ""`:                           func(r *release) { r.version = "" },
		"absent":                               func(r *release) { r.notices += "absent" },
	} {
		r := newRelease(t, "amd64", elfFile(t, elf.EM_X86_64, elf.PT_LOAD))
		spoil(&r)
		file := filepath.Join(t.TempDir(), "statnet.oci.tar")
		if err := r.writeArchive(file); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
		_, err := os.Stat(file)
		must.Is(t, err, os.ErrNotExist)
	}
}
