version: 1
role: gateway
id: gw-1
patches:
  - {id: patch-1, patient: p-0001, address: "c0:11:22:33:44:55", address_type: random, profile: polar-pmd, paired: true}
  - {id: patch-2, patient: p-0002, address: "c0:11:22:33:44:56", address_type: random, profile: polar-pmd, legacy_pairing: true}
  - {id: patch-3, patient: p-0003, source: {kind: synth, live: true}, paired: true}
