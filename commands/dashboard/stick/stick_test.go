//go:build unix

package stick

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
)

// pretendMounted stands in for mounting, which needs root: a folder is a volume if it is one of these.
func pretendMounted(t *testing.T, volumes ...string) mountTest {
	t.Helper()
	var mounted []fs.FileInfo
	for _, dir := range volumes {
		must.OK(t, os.MkdirAll(dir, 0o700))
		info, err := os.Stat(dir)
		must.OK(t, err)
		mounted = append(mounted, info)
	}
	return func(dir, _ fs.FileInfo) bool {
		return slices.ContainsFunc(mounted, func(m fs.FileInfo) bool { return os.SameFile(m, dir) })
	}
}

func writeKey(t *testing.T, path ...string) ed25519.PublicKey {
	t.Helper()
	key, err := pki.GenerateKey("officer/dpo-1")
	must.OK(t, err)
	must.OK(t, key.WriteFile(filepath.Join(path...)))
	return key.Public()
}

// outcomes maps each key's path below root to its refusal, or to "".
func outcomes(root string, keys []Key) map[string]refusal {
	out := map[string]refusal{}
	for _, k := range keys {
		out[strings.TrimPrefix(k.File, root+"/")], _ = errors.AsType[refusal](k.Err)
	}
	return out
}

func TestFindSearchesOnlyTheTopOfVolumes(t *testing.T) {
	root, elsewhere := testkit.PrivateDir(t), testkit.PrivateDir(t)
	isMounted := pretendMounted(t, root+"/usb", root+"/nurse/KEY", root+"/a/b/deep", elsewhere)
	first := writeKey(t, root, "nurse/KEY/dpo-1.key")
	for _, file := range []string{"usb/dpo-2.key", "usb/old/dpo-3.key", "usb/._dpo-2.key", "usb/dpo-2.txt", "a/b/deep/dpo-4.key", "plain/dpo-5.key", "nurse/plain/dpo-6.key", "top.key"} {
		writeKey(t, root, file)
	}
	writeKey(t, elsewhere, "dpo-7.key")
	must.OK(t, errors.Join(os.Symlink(elsewhere, root+"/out"), os.Symlink("usb", root+"/in"), os.Symlink("KEY", root+"/nurse/in"), syscall.Mkfifo(root+"/fifo", 0o600)))
	keys := find(root, isMounted)
	must.Equal(t, outcomes(root, keys), map[string]refusal{"nurse/KEY/dpo-1.key": "", "usb/dpo-2.key": "",
		"plain/dpo-5.key": errStored, "nurse/plain/dpo-6.key": errStored, "top.key": errStored})
	must.Equal(t, keys[1].Public, first)
	must.Equal(t, len(Find(root+"/missing")), 0)
}

func TestFindRefusesAKeyOnTheComputersDisk(t *testing.T) {
	root := testkit.PrivateDir(t)
	writeKey(t, root, "usb/dpo-1.key")
	keys := Find(root)
	must.Equal(t, outcomes(root, keys), map[string]refusal{"usb/dpo-1.key": errStored})
	must.Is(t, keys[0].Use("officer/dpo-1", nil), error(errStored))
}

func TestAMountPointIsRecognised(t *testing.T) {
	testkit.NeedLinux(t, "/proc")
	proc, err := os.Stat("/proc")
	must.OK(t, err)
	top, err := os.Stat("/")
	must.OK(t, err)
	must.Equal(t, onDifferentDevices(proc, top), true)
}

func TestEachUnusableKeyHasItsCause(t *testing.T) {
	dir := testkit.PrivateDir(t)
	for _, name := range []string{"good.key", "fat.key", "long.key", "<b>\n\u202e.key"} {
		writeKey(t, dir, name)
	}
	tls, err := pki.NewTLSKey()
	must.OK(t, err)
	good, err := os.ReadFile(dir + "/good.key")
	must.OK(t, err)
	must.OK(t, errors.Join(pki.WriteKey(dir+"/tls.key", tls), os.Chmod(dir+"/fat.key", 0o644), os.Symlink("good.key", dir+"/link.key"),
		syscall.Mkfifo(dir+"/fifo.key", 0o600), os.Mkdir(dir+"/folder.key", 0o700), os.WriteFile(dir+"/empty.key", nil, 0o600),
		os.WriteFile(dir+"/long.key", append(good, strings.Repeat("\n", 64<<10)...), 0o600)))
	want := map[string]refusal{"good.key": "", "<b>\ufffd\ufffd.key": "", "fat.key": errMode, "link.key": errNoFile, "fifo.key": errNoFile,
		"folder.key": errNoFile, "empty.key": errNoKey, "long.key": errNoKey, "tls.key": errNoKey}
	if os.Geteuid() == 0 {
		writeKey(t, dir, "nurse.key")
		must.OK(t, os.Chown(dir+"/nurse.key", 1234, 1234))
		want["nurse.key"] = errOwner
	}
	must.Equal(t, outcomes(dir, FindIn(dir)), want)
	must.OK(t, os.Chmod(dir, 0o777))
	must.Equal(t, outcomes(dir, FindIn(dir))["good.key"], errMode)
}

func TestOnlyRootOrTheProcessMayOwnAKey(t *testing.T) {
	const root, service, nurse = 0, 999, 1000
	must.Equal(t, isTrustedOwner(root, service), true)
	must.Equal(t, isTrustedOwner(service, service), true)
	must.Equal(t, isTrustedOwner(nurse, service), false)
	must.Equal(t, isTrustedOwner(nurse, root), false)
}

func TestAFileThatIsReplacedAfterItsCheckIsNotRead(t *testing.T) {
	for name, replace := range map[string]func(file string) error{
		"by a link": func(file string) error { return os.Symlink("other.key", file) },
		"by a FIFO": func(file string) error { return syscall.Mkfifo(file, 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			path := testkit.PrivateDir(t)
			writeKey(t, path, "dpo-1.key")
			writeKey(t, path, "other.key")
			dir, err := folder{root: path}.open()
			must.OK(t, err)
			defer dir.Close()
			entry, err := dir.Lstat("dpo-1.key")
			must.OK(t, errors.Join(err, os.Remove(path+"/dpo-1.key"), replace(path+"/dpo-1.key")))
			_, err = dir.readEntry("dpo-1.key", entry)
			must.Is(t, err, error(errReplaced))
		})
	}
}

func TestAFolderThatIsReplacedAfterItsCheckIsNotEntered(t *testing.T) {
	path := testkit.PrivateDir(t)
	must.OK(t, errors.Join(os.Mkdir(path+"/usb", 0o700), os.Mkdir(path+"/other", 0o700), os.Symlink("other", path+"/link"), syscall.Mkfifo(path+"/fifo", 0o600)))
	dir, err := folder{root: path}.open()
	must.OK(t, err)
	defer dir.Close()
	entry, err := dir.Lstat("usb")
	must.OK(t, err)
	_, err = dir.enterEntry("link", entry)
	must.Is(t, err, errNoFolder)
	_, err = dir.enterEntry("fifo", entry)
	must.Is(t, err, syscall.ENOTDIR)
}

func TestASearchIsBoundedAndSaysSo(t *testing.T) {
	for _, c := range []struct {
		limit  int
		name   string
		create func(string) error
		want   refusal
	}{
		{maxKeys, "%d.key", func(file string) error { return os.WriteFile(file, nil, 0o600) }, errManyKeys},
		{maxEntries, "%d.jpg", func(file string) error { return os.WriteFile(file, nil, 0o600) }, errManyFiles},
		{maxFolders, "%d", func(dir string) error { return os.Mkdir(dir, 0o700) }, errManyFolders},
	} {
		root := testkit.PrivateDir(t)
		for i := range c.limit {
			must.OK(t, c.create(filepath.Join(root, fmt.Sprintf(c.name, i))))
		}
		must.Equal(t, outcomes(root, Find(root))[root], "")
		must.OK(t, c.create(filepath.Join(root, fmt.Sprintf(c.name, c.limit))))
		must.Equal(t, outcomes(root, Find(root))[root], c.want)
	}
}

func TestUseSignsAndWipesTheKey(t *testing.T) {
	dir := testkit.PrivateDir(t)
	public := writeKey(t, dir, "dpo-1.key")
	var lent *pki.RecordKey
	var signature []byte
	refused := errors.New("refused")
	err := FindIn(dir)[0].Use("officer/dpo-1", func(key *pki.RecordKey) error {
		lent = key
		signature, _ = key.Sign([]byte("policy"))
		return refused
	})
	must.Is(t, err, refused)
	must.Equal(t, lent.Path(), "officer/dpo-1")
	must.Equal(t, ed25519.Verify(public, []byte("policy"), signature), true)
	must.Equal(t, lent.PrivateKey(), make(ed25519.PrivateKey, ed25519.PrivateKeySize))
}

func TestUseChecksTheStickAgain(t *testing.T) {
	for name, c := range map[string]struct {
		change func(t *testing.T, usb string) error
		want   refusal
	}{
		"removed":   {func(_ *testing.T, usb string) error { return os.RemoveAll(usb) }, errRemoved},
		"opened up": {func(_ *testing.T, usb string) error { return os.Chmod(usb+"/dpo-1.key", 0o644) }, errMode},
		"now a link": {func(_ *testing.T, usb string) error {
			return errors.Join(os.Rename(usb, usb+"2"), os.Symlink("usb2", usb))
		}, errRemoved},
		"now on disk": {func(_ *testing.T, usb string) error {
			return errors.Join(os.Rename(usb, usb+"2"), os.Mkdir(usb, 0o700), os.Rename(usb+"2/dpo-1.key", usb+"/dpo-1.key"))
		}, errStored},
		"another key": {func(t *testing.T, usb string) error {
			writeKey(t, usb, "other.key")
			return os.Rename(usb+"/other.key", usb+"/dpo-1.key")
		}, errReplaced},
	} {
		t.Run(name, func(t *testing.T) {
			root := testkit.PrivateDir(t)
			writeKey(t, root, "usb/dpo-1.key")
			key := find(root, pretendMounted(t, root+"/usb"))[0]
			must.OK(t, key.Err)
			must.OK(t, c.change(t, root+"/usb"))
			must.Is(t, key.Use("officer/dpo-1", func(*pki.RecordKey) error { return nil }), error(c.want))
		})
	}
}
