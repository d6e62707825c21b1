package roster

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
)

// previews is the folder in data_dir that holds the fingerprint of each join request and proposal
// file that was previewed on this node and not signed yet. The empty value remembers nothing.
type previews string

// file returns the file for a subject: the id of a node, or the absolute path of a proposal.
func (p previews) file(subject string) string {
	digest := sha256.Sum256([]byte(subject))
	return filepath.Join(string(p), fmt.Sprintf("%x", digest[:16]))
}

func (p previews) store(subject, fingerprint string) error {
	if err := disk.MakeFolder(string(p)); err != nil {
		return err
	}
	if err := disk.WriteFile(p.file(subject), []byte(fingerprint+"\n")); err != nil {
		return err
	}
	return disk.LikeFolder(p.file(subject))
}

// load returns the fingerprint that was previewed last, or "" if there is none.
func (p previews) load(subject string) (string, error) {
	text, err := os.ReadFile(p.file(subject))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}

// forget removes a preview. One that cannot be removed only causes another preview to be needed.
func (p previews) forget(subject string) {
	if p != "" {
		_ = os.Remove(p.file(subject))
	}
}

// fileSubject identifies a proposal file from any working directory.
func fileSubject(file string) string {
	if abs, err := filepath.Abs(file); err == nil {
		return abs
	}
	return file
}

// review binds an approval to the proposal that its signer has seen, identified by the fingerprint
// on the command line or, without one, by that of the last preview on this node. With neither, only
// [review.checkGiven] refuses it.
type review struct {
	consent
	previews previews
	want     string // --fingerprint
}

// guard calls approve unless the subject's fingerprint differs from the one that the signer saw.
func (r review) guard(subject, fingerprint string, approve func() (*Outcome, error)) (*Outcome, error) {
	if err := r.compare(subject, fingerprint); err != nil {
		return nil, err
	}
	out, err := approve()
	switch {
	case err == nil:
		out.Fingerprint = fingerprint
		r.previews.forget(subject)
	case !r.yes && r.previews != "" && errors.Is(err, errNotSigned):
		fmt.Fprintln(r.show, "fingerprint:", fingerprint)
		if err := r.previews.store(subject, fingerprint); err != nil {
			fmt.Fprintf(r.show, "this preview cannot be remembered (%v): approve with --fingerprint %s\n", err, fingerprint)
		}
	}
	return out, err
}

// checkGiven refuses to sign the request of a server or a verifier without its fingerprint. The issuer could have
// filed one with its own keys, and so gain key shares or a vote; a preview shows only what the issuer has.
func (r review) checkGiven(path string) error {
	if isGiven := r.want != "" && r.want != placeholder; !r.yes || isGiven || !needsFingerprint(path) {
		return nil
	}
	return cli.Usagef("the same command with --fingerprint FINGERPRINT; "+fingerprintSource(path), "--fingerprint: required to approve %s, so nothing was signed", path)
}

// placeholder stands for a fingerprint in a printed command.
const placeholder = "FINGERPRINT"

func needsFingerprint(path string) bool {
	role, _, _ := strings.Cut(path, "/")
	return role == config.RoleServer || role == config.RoleVerifier
}

func fingerprintSource(path string) string {
	return "statnet enroll has printed FINGERPRINT on the machine of " + path + ", so ask its administrator"
}

// fingerprintFlag returns the flag for a command that another signer is to run. It never has the fingerprint of a server
// or a verifier, which would then be compared with itself.
func fingerprintFlag(path, fingerprint string) string {
	if needsFingerprint(path) {
		fingerprint = placeholder
	}
	return " --fingerprint " + fingerprint
}

func (r review) compare(subject, fingerprint string) (err error) {
	want, source := r.want, "--fingerprint"
	if want == "" && r.yes && r.previews != "" {
		source = "the preview"
		if want, err = r.previews.load(subject); err != nil {
			return fmt.Errorf("read the last preview of %s: %w", subject, err)
		}
	}
	if want != "" && !strings.EqualFold(want, fingerprint) {
		return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: approval: " + subject + " differs from " + source + ", so nothing was signed",
			Cause: fmt.Sprintf("its fingerprint is now %s, not %.80s", fingerprint, want),
			Next:  "preview it again without --yes and --fingerprint, and compare the fingerprint with the one that enroll or propose printed"}
	}
	return nil
}
