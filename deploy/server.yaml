# yaml-language-server: $schema=node.schema.json
# A server: holds a share of the collective key and takes part in threshold decryption.
version: 1
role: server
id: s1
cluster: cluster.yaml
genesis: genesis.cbor
data_dir: /var/lib/statnet
listen: 0.0.0.0:7000 # what cluster.yaml calls s1.example.org:7000
log: {level: info, format: json}
keys:
  root: root.pem
  certificate: node.pem
  tls_key_file: node.key # mode 0600, or statnet refuses to start
  record_key_file: record.key
proofs: {manifest: keys/manifest.json} # keys/NAME.pk and keys/NAME.vk beside it
