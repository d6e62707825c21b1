# yaml-language-server: $schema=ward.schema.json
# One patient whose device feeds a gateway through a pipe or a growing file, all on one computer.
# "Streams" in docs/reference/patches.md has the format of the lines.
#
#   mkfifo -m 600 p-0001
#   statnet up -f stream.yaml --dir bedside
version: 1
name: stream.example
host: 127.0.0.1
proofs: auto

gateways:
  - id: gw-1
    patches: # a path is relative to this file; for RR intervals, write "content: rr" and no rate_hz
      - {id: bed-1, patient: p-0001, source: {kind: stream, content: ecg, rate_hz: 250, file: p-0001}}

queriers:
  - {id: dr-a}

policy:
  - {querier: dr-a, statistics: [trend, ecg], signals: [rr], patients: [p-0001], min_cohort: 1, purpose: clinical}
