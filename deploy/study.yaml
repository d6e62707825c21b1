# yaml-language-server: $schema=ward.schema.json
# A study at three hospitals, each of which keeps its own keys and recordings. Every party has a
# copy of this file, and the copies may differ only in "patches". docs/cluster.md has the steps,
# and "statnet help config" explains every key.
#
#   statnet up -f study.yaml --dir study              # hospital a, which prints the tokens
#   statnet enroll TOKEN -f study.yaml --dir study    # hospitals b and c
#   statnet enroll TOKEN -f study.yaml                # the researcher, who then runs:
#   statnet query --stat patients --cohort af --config res/node.yaml
version: 1
name: study.example
proofs: auto # the servers and verifiers create the keys for the proofs when they first run

# Entries with the same host run on one machine, which then needs an operator.
verifiers: # all three must run
  - {id: v1, host: a.example}
  - {id: v2, host: b.example}
  - {id: v3, host: c.example}

servers: # any two together can decrypt
  - {id: s1, host: a.example}
  - {id: s2, host: b.example}
  - {id: s3, host: c.example}

operators: # the first one's machine is the coordinator
  - {id: op-a, host: a.example}
  - {id: op-b, host: b.example}
  - {id: op-c, host: c.example}

officers:
  - {id: dpo-a, host: a.example}
  - {id: dpo-b, host: b.example}
  - {id: dpo-c, host: c.example}

approvals: {operators: 2, officers: 2} # the default here: no hospital alone can change the roster or the policy

queriers:
  - {id: res} # without a host, she has a machine of her own

# Each hospital needs only its own recordings. A path is relative to this file, and "kind: wfdb"
# also reads EDF files, tables of ECG samples and lists of RR intervals. "start" is optional, and is the true time.
gateways:
  - id: gw-a
    host: a.example
    patches:
      - {id: file-1, patient: a1, source: {kind: wfdb, file: recordings/a1.txt, start: 2023-05-17T09:30:00+02:00}}
      - {id: file-2, patient: a2, source: {kind: wfdb, file: recordings/a2.txt}}
      - {id: file-3, patient: a3, source: {kind: wfdb, file: recordings/a3.txt}}
      - {id: file-4, patient: a4, source: {kind: wfdb, file: recordings/a4.txt}}
  - id: gw-b
    host: b.example
    patches:
      - {id: file-1, patient: b1, source: {kind: wfdb, file: recordings/b1.txt}}
      - {id: file-2, patient: b2, source: {kind: wfdb, file: recordings/b2.txt}}
      - {id: file-3, patient: b3, source: {kind: wfdb, file: recordings/b3.txt}}
      - {id: file-4, patient: b4, source: {kind: wfdb, file: recordings/b4.txt}}
  - id: gw-c
    host: c.example
    patches:
      - {id: file-1, patient: c1, source: {kind: wfdb, file: recordings/c1.txt}}
      - {id: file-2, patient: c2, source: {kind: wfdb, file: recordings/c2.txt}}
      - {id: file-3, patient: c3, source: {kind: wfdb, file: recordings/c3.txt}}
      - {id: file-4, patient: c4, source: {kind: wfdb, file: recordings/c4.txt}}

cohorts: # a cohort for research needs at least ten patients, over all hospitals
  - {id: af, patients: [a1, a2, a3, a4, b1, b2, b3, b4, c1, c2, c3, c4]}

policy: # a query that no rule permits is refused
  - querier: res
    statistics: [patients] # means and shares across patients, with their 95 % intervals
    signals: [rr]
    cohorts: [af]
    min_cohort: 10
    purpose: research
