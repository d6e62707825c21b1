# yaml-language-server: $schema=node.schema.json
# A verifier: validates records and cosigns the ledger. Never restore its data_dir
# from a backup: it must not forget what it signed.
version: 1
role: verifier
id: v1
cluster: cluster.yaml
genesis: genesis.cbor
data_dir: /var/lib/statnet
listen: 0.0.0.0:7100
raft_listen: 0.0.0.0:7200 # for the other verifiers only
log: {level: info, format: json}
keys:
  root: root.pem
  certificate: node.pem
  tls_key_file: node.key # mode 0600, or statnet refuses to start
  record_key_file: record.key
  cosign_key_file: cosign.key # signs checkpoints and nothing else
proofs: {manifest: keys/manifest.json} # keys/NAME.pk and keys/NAME.vk beside it
blob_quota: 16GiB # ciphertexts, shares and proofs of queries
keep_blobs: 90d # after their query; the same on every verifier. Epoch proofs stay.
limits: {blob_free: 2GiB, record_free: 1GiB, record_rate: 20, record_burst: 100}
metrics: 127.0.0.1:7300 # deploy/alerts.yaml watches them
renew: {issuer: op-1, address: "ca.example.org:7301"}
