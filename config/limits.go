package config

import "cmp"

// Limits protect a verifier from a full disk and from a node that floods it.
type Limits struct {
	BlobFree    Size `yaml:"blob_free" example:"2GiB" doc:"minimum free disk space for accepting blobs. Default: 2GiB"`
	RecordFree  Size `yaml:"record_free" example:"1GiB" doc:"minimum free disk space for accepting records. Default: 1GiB"`
	RecordRate  int  `yaml:"record_rate" example:"20" doc:"records per second that one node may submit. Default: 20"`
	RecordBurst int  `yaml:"record_burst" example:"100" doc:"records that one node may submit at once. Default: 100"`
}

const (
	minQuota = Size(1 << 30)
	minFree  = Size(64 << 20)
	// A SAMPLE record may arrive 7 days after the proofs that it names.
	minKeep = 8 * day
	maxKeep = 3650 * day
)

// checkVerifier checks the keys that configure a verifier's storage.
func (n *Node) checkVerifier(ps *Problems) {
	if n.Role != RoleVerifier {
		for _, k := range []struct {
			key string
			set bool
		}{{"blob_quota", n.BlobQuota != 0}, {"keep_blobs", n.KeepBlobs != 0}, {"limits", n.Limits != (Limits{})}} {
			if k.set {
				ps.addCross(k.key, "", "only a verifier keeps blobs and the ledger; role is %s", n.Role)
			}
		}
		return
	}
	if n.BlobQuota != 0 && n.BlobQuota < minQuota {
		ps.add("blob_quota", "blob_quota: 16GiB", "%s is less than %s", n.BlobQuota, minQuota)
	}
	checkRange(ps, "keep_blobs", "keep_blobs: 90d", cmp.Or(n.KeepBlobs, minKeep), minKeep, maxKeep)
	n.Limits.check(ps)
}

func (l Limits) check(ps *Problems) {
	for _, s := range []struct {
		key  string
		size Size
	}{{"blob_free", l.BlobFree}, {"record_free", l.RecordFree}} {
		if s.size != 0 && s.size < minFree {
			ps.add("limits."+s.key, s.key+": 2GiB", "%s is less than %s", s.size, minFree)
		}
	}
	// Blobs must be refused first: records are small, and refusing them stops the cluster.
	if l.BlobFree != 0 && l.RecordFree > l.BlobFree {
		ps.add("limits.record_free", "record_free: 1GiB", "%s is more than blob_free (%s): records would be refused before blobs", l.RecordFree, l.BlobFree)
	}
	checkRange(ps, "limits.record_rate", "record_rate: 20", cmp.Or(l.RecordRate, 1), 1, 10_000) // 0 is the default
	checkRange(ps, "limits.record_burst", "record_burst: 100", cmp.Or(l.RecordBurst, 1), 1, 100_000)
}
