# yaml-language-server: $schema=cluster.schema.json
# A cluster for a nursing home with two wards: 4 verifiers, 3 servers, 2 gateways.
# The same bytes on every node. "statnet help config" explains every key;
# "statnet init" writes such a file with real keys. The keys below are placeholders.
version: 1
name: ward.example
params: 057929a0c0e338b2740b72688e0a571e7b1cdfc08d88b0fada9ac40f52b034e8
roots:
  - 58350814f4b22782690f8c51cfcc12033601e21a34764f2bb358b94ceaef9ee0

# Up to 1 of 4 verifiers may be Byzantine; 3 cosignatures make a checkpoint.
ledger: {fault_model: byzantine, faulty: 1, quorum: 3}

# Threshold decryption takes 2 of 3 servers; fewer learn nothing.
opening: {threshold: 2}

# Every record about heartbeats carries a zero-knowledge proof; this names the proving and verifying keys.
# A cluster without this line has no proofs, and its results say so.
proofs: {manifest: de003b7246c6a5b8ce4e7cee58c3d710faffe3fb07ef47067ade5b96938172fb}

verifiers:
  - id: v1
    address: v1.example.org:7100
    raft: v1.example.org:7200
    record_key: e8b936f9ccc73c25c87c584f228f631a0456656d61ea4d5dc147bda08cf89913
    cosign_key: 30c3708309deb890ed04fa96ea9fd7fee19544a51e768376d3783b07a5ce0fea
    instance: 535c420aaabb8862dc6fd83eb49757d6
  - id: v2
    address: v2.example.org:7100
    raft: v2.example.org:7200
    record_key: e51e315de7d13c0268898a81bf969e9261962d89fb0325c345a210833cb67640
    cosign_key: a87ae7cce2f0ac4ad2f2436dff7303cc5e672ad8f3ca724894439c6e016f3dce
    instance: 1e925d45dc36ba022ba2c5ffad99c050
  - id: v3
    address: v3.example.org:7100
    raft: v3.example.org:7200
    record_key: 370a9d861d2a6f23f5c8656d9fcd02a92eeb8d0f9678433da3b8e3695d67d2d2
    cosign_key: df5c6740e8f174d13c437a396453cdf69351bee84573acf6ba6785055a84eb5f
    instance: 7829294b358b2396f34881d0ce28d465
  - id: v4
    address: v4.example.org:7100
    raft: v4.example.org:7200
    record_key: 82ae014afd4d93bfc5baebcb79cf2b444fb761434df82c47ff0e47f886a4837a
    cosign_key: 420ec0d912a90e109fa2f35fa4a3c1724a311144cd382cf429b5de206ad43428
    instance: a5e6d2b9654bd89fefcfb8eb1d8486b2

servers: # the first one coordinates
  - {id: s1, address: "s1.example.org:7000", record_key: 17e85dc444da101b15e391f6046d1edf0b4293f3ab59843d9eb622b8f3175557}
  - {id: s2, address: "s2.example.org:7000", record_key: 4393fee50f4a979b1a80d14c5ef93a4e38e2e2b894491a30529a0afdff1f5596}
  - {id: s3, address: "s3.example.org:7000", record_key: cd02b48842a3bd9e3ae9c4558bece1959bb9f35607ac9be7dca839faefa003b6}

gateways:
  - id: gw-1
    server: s1
    record_key: 6105397e76f2514821572446bf9e549041a359dea94c7e2c428ca9031f32f5ff
    patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]
  - id: gw-2
    server: s2
    record_key: 4dce57e95c8ada64b2f227f025d6c9d2659eab6c99c3d646b855d84381e857d9
    patients: [p-0007, p-0008, p-0009, p-0010, p-0011, p-0012]

queriers:
  - {id: dr-a, record_key: 4fee1add71cdfd071275e34062aba497b3966957c3f2d6e3311965e38aef6dab}
  - {id: study-1, record_key: 2eea4aabc8536aa98f68191e082a0a436d573f61ba6a343779c0df30841c45ba}

# The number of signatures needed to change the roster (operators) and the policy (officers).
approvals: {operators: 1, officers: 1}

operators:
  - {id: op-1, record_key: 2776171a7cfe23a74ea5ca65ae64c96dc2ee6199a8009fd2ee2e5d02d9c5a36d}

officers: # data protection officers: they sign changes of the policy
  - {id: dpo-1, record_key: 293a8acddf6e7a75fcb7e80ba7eee7b8b71887183200f53f6a1b81ae394ab5aa}

cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
  - {id: home, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007, p-0008, p-0009, p-0010, p-0011, p-0012]}

# The access policy. A query that no rule permits is refused.
policy:
  # Dr. A treats the ward, and p-0007 in the other one.
  - querier: dr-a
    statistics: [count, mean, variance, stddev, rmssd, pnn50, cv, min, max, median, quantile, histogram, summary, arrhythmia, series]
    signals: [rr, hr]
    cohorts: [ward-a]
    patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007]
    min_cohort: 3
    purpose: clinical
  # A study may query the whole cohort, but no named patient.
  - querier: study-1
    statistics: [mean, variance]
    signals: [rr]
    cohorts: [home]
    min_cohort: 10
    purpose: research
    grain: 1d        # windows of whole days
    max_repeats: 4   # of one query
    budget: 100      # queries per patient and day
