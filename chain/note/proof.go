package note

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"

	sumdb "golang.org/x/mod/sumdb/note"
)

// Proof is an inclusion proof with its cosigned checkpoint, for export to
// independent tools.
type Proof struct {
	Index  uint64
	Hashes [][32]byte
	Signed Signed // the checkpoint
	Policy Policy // of that checkpoint
}

// Marshal encodes the proof as a C2SP tlog-proof, and the policy that verifies
// it as a C2SP tlog-policy. Both formats require a log key: see logKey.
func (p Proof) Marshal() (proof, policy []byte, err error) {
	key, vkey, err := logKey(p.Signed.Origin)
	if err != nil {
		return nil, nil, err
	}
	log, err := sumdb.NewVerifier(vkey)
	if err != nil {
		return nil, nil, fmt.Errorf("derive log key: %w", err)
	}
	proof = fmt.Appendf(nil, "c2sp.org/tlog-proof@v1\nindex %d\n", p.Index)
	for _, h := range p.Hashes {
		proof = append(proof, base64.StdEncoding.EncodeToString(h[:])+"\n"...)
	}
	proof = append(append(proof, '\n'), p.Signed.Note...)
	sig := binary.BigEndian.AppendUint32(nil, log.KeyHash())
	sig = append(sig, ed25519.Sign(key, p.Signed.Text())...)
	proof = fmt.Appendf(proof, "— %s %s\n", p.Signed.Origin, base64.StdEncoding.EncodeToString(sig))
	return proof, fmt.Appendf(p.Policy.Text(), "log %s\n", vkey), nil
}

// logKey returns the key that signs as the log, under the origin's name. In
// statnet the quorum of verifiers is the log's only authority, so this key is
// not secret and is derived from the origin. Its purpose is to make other C2SP
// tools check the origin.
func logKey(origin string) (key ed25519.PrivateKey, vkey string, err error) {
	seed := sha256.Sum256([]byte("statnet/v1/log\n" + origin))
	key = ed25519.NewKeyFromSeed(seed[:])
	vkey, err = sumdb.NewEd25519VerifierKey(origin, key.Public().(ed25519.PublicKey))
	if err != nil {
		err = fmt.Errorf("derive log key: %w", err)
	}
	return key, vkey, err
}
