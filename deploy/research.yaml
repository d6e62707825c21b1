# yaml-language-server: $schema=ward.schema.json
# Nine patches, three gateways, three servers, three verifiers and a querier, all on one
# computer. docs/research.md runs this cluster; "statnet help config" explains every key.
version: 1
name: research.example

verifiers: # on separate machines, write host: v1.lab.lan instead of address and raft
  - {id: v1, address: "127.0.0.1:7101", raft: "127.0.0.1:7201"}
  - {id: v2, address: "127.0.0.1:7102", raft: "127.0.0.1:7202"}
  - {id: v3, address: "127.0.0.1:7103", raft: "127.0.0.1:7203"}

servers: # any two decrypt a result together
  - {id: s1, address: "127.0.0.1:7001"}
  - {id: s2, address: "127.0.0.1:7002"}
  - {id: s3, address: "127.0.0.1:7003"}

gateways:
  - id: gw-1
    patches:
      - {id: patch-1, patient: p-0001, source: {kind: synth, seed: 1, rhythm: af, history: 73h, live: true}}
      - {id: patch-2, patient: p-0002, source: {kind: synth, seed: 2, history: 1h, live: true}}
      - {id: patch-3, patient: p-0003, source: {kind: synth, seed: 3, history: 1h, live: true}}
  - id: gw-2
    patches:
      - {id: patch-1, patient: p-0004, source: {kind: synth, seed: 4, history: 1h, live: true}}
      - {id: patch-2, patient: p-0005, source: {kind: synth, seed: 5, history: 1h, live: true}}
      - {id: patch-3, patient: p-0006, source: {kind: synth, seed: 6, history: 1h, live: true}}
  - id: gw-3
    patches:
      - {id: patch-1, patient: p-0007, source: {kind: synth, seed: 7, history: 1h, live: true}}
      - {id: patch-2, patient: p-0008, source: {kind: synth, seed: 8, history: 1h, live: true}}
      # Your own recording, relative to the gateway's folder. It must have begun within the last 7 days.
      - {id: patch-3, patient: p-0009, source: {kind: wfdb, file: recording, start: 2027-01-01T08:00:00Z}}

queriers:
  - {id: dr-a}

officers: # they sign later changes of the policy
  - {id: dpo-1}
  - {id: dpo-2}

policy: # a query that no rule permits is refused
  - querier: dr-a
    statistics: [mean, variance, stddev, summary, arrhythmia, course]
    signals: [rr, hr]
    cohorts: [all]
    patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007, p-0008, p-0009]
    min_cohort: 3
    purpose: clinical # research has a minimum cohort of 10
