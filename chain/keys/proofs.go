package keys

import (
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// SubKeyStatement returns the public statement of the proof of a revealed sub-key. The dealer and
// the verifiers each build it from the key generation's records and blobs.
func SubKeyStatement(c *he.Context, origin string, crs he.CRS, sub *he.PublicSubKey) zk.KeyShareStatement {
	return zk.KeyShareStatement{
		Origin: origin, ParamsID: c.Params().ID, KeyGeneration: crs.Generation, Set: uint16(sub.Set()), CRS: crs.Value,
		A: zk.Residues(c.Common(crs)), B: zk.Residues(sub.Residues()),
	}
}

// ShareStatement returns the public statement of the proof of a key-switch share.
func ShareStatement(origin string, s he.ShareStatement) zk.KeySwitchStatement {
	return zk.KeySwitchStatement{
		Origin: origin, Octx: s.Context, Server: uint16(s.Server), Share: s.Share,
		A: zk.Residues(s.A), B: zk.Residues(s.B), AQ: zk.Residues(s.AQ), BQ: zk.Residues(s.BQ),
		C1: zk.Residues(s.C1), H0: zk.Residues(s.H0), H1: zk.Residues(s.H1),
	}
}
