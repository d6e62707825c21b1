# yaml-language-server: $schema=node.schema.json
# A querier: the doctor's machine. Receipts are kept in data_dir.
version: 1
role: querier
id: dr-a
cluster: cluster.yaml
genesis: genesis.cbor
data_dir: .local/share/statnet
log: {level: warn, format: text}
keys:
  root: root.pem
  certificate: node.pem
  tls_key_file: node.key # mode 0600, or statnet refuses to start
  record_key_file: record.key
proofs: {manifest: keys/manifest.json} # verifying keys, for the proofs in a receipt
