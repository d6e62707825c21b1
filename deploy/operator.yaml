# yaml-language-server: $schema=node.schema.json
# An operator: monitors the cluster and changes its roster.
version: 1
role: operator
id: op-1
cluster: cluster.yaml
genesis: genesis.cbor
data_dir: .local/share/statnet
keys:
  root: root.pem
  certificate: node.pem
  tls_key_file: node.key # mode 0600, or statnet refuses to start
  record_key_file: record.key
renew: {issuer: op-1, address: "ca.example.org:7301"}
# The online issuer, statnet issuer: without it certificates are not renewed.
issuer:
  listen: 0.0.0.0:7301 # nodes renew here
  enrol_listen: 0.0.0.0:7302 # new nodes present their token here
  address: ca.example.org:7301
  enrol_address: ca.example.org:7302
  dir: issuer # ROLE.pem and ROLE.key, mode 0700
