# The patches that statnet knows. Copy an entry into a file of your own and name
# the file under radio.profiles to describe another one. UUIDs and bytes are
# quoted: without quotes 0200 and 2e10 would be numbers.

# Checked against bytes of real devices: Polar H10, H7.
- {id: heart-rate-service, kind: heart-rate, match: {services: ["180d"]}, data: {char: "2a37"}}
# Not verified. RR in milliseconds instead of 1/1024 s.
- {id: heartypatch, kind: heart-rate, match: {name_prefix: "HeartyPatch"}, data: {char: "2a37"}, rr_per_s: 1000}
# Checked against bytes of a real Polar H10.
- id: polar-pmd
  # Polar's optical sensors have the PMD service too, but no ECG.
  match: {name_prefix: "Polar H10", or_service: "fb005c80-02e7-f387-1cad-8acd2d8df0c8", other_models: "Polar"}
  mtu: 232
  rate_hz: 130
  sleep_s: 120 # it streams off the body, too, until it is disconnected
  settle_s: 2 # its signal swings by 13 mV after the start command, and the detector would learn its levels from that
  control: {char: "fb005c81-02e7-f387-1cad-8acd2d8df0c8", reply: indicate}
  data: {char: "fb005c82-02e7-f387-1cad-8acd2d8df0c8"}
  start: [{write: "0200 0001 8200 0101 0e00", expect: "f0 02 00 00"}]
  stop: [{write: "0300", expect: "f0 03 00 00"}]
  frame:
    match: [{at: 0, mask: 0x3f, eq: 0}, {at: 9, mask: 0xff, eq: 0}]
    time: {at: 1, type: u64le, unit_ns: 1, of: last}
    samples: {at: 10, type: i24le, nv: 1000}
# Not verified: published layout, "/Meas/ECG/200". 0x63 is our reference.
- id: movesense-gsp
  match: {services: ["fdf3"]}
  mtu: 73
  rate_hz: 200
  control: {char: "34800001-7185-4d5d-b431-630e7050e8f0", reply: none}
  data: {char: "34800002-7185-4d5d-b431-630e7050e8f0"}
  start: [{write: "01 63 2f4d6561732f4543472f323030"}]
  stop: [{write: "02 63"}]
  frame:
    len: 70
    match: [{at: 0, mask: 0xff, eq: 2}, {at: 1, mask: 0xff, eq: 0x63}]
    time: {at: 2, type: u32le, unit_ns: 1000000, of: first}
    samples: {at: 6, type: i32le, nv: 381}
# Not verified: custom firmware, scale assumed. Firmware 0.9.0 sends 16 samples
# behind microseconds; earlier firmware sends milliseconds, at an assumed rate.
- id: movesense-ble-ecg
  match: {services: ["1859"]}
  mtu: 43
  rate_hz: 250
  data: {char: "2bf1"}
  frame:
    len: 40
    time: {at: 0, type: u64le, unit_ns: 1000, of: last}
    samples: {at: 8, type: i16le, nv: 381, invalid: -32768}
  fallback:
    rate_hz: 125
    frame:
      time: {at: 0, type: u32le, unit_ns: 1000000, of: last}
      samples: {at: 4, type: i16le, nv: 381, invalid: -32768}
# Not verified: rate and scale from its register values. Nothing is ever written
# to it: a write to 1424 would switch it to another signal.
- id: healthypi-v4
  match: {services: ["1122"]}
  rate_hz: 125
  data: {char: "1424"}
  frame: {len: 18, samples: {type: i16le, nv: 6150}}
# The patch of this project's simulations.
- id: statnet-patch
  match: {services: ["5ba10001-7c11-4cb1-9c2e-2a2ec9a30000"]}
  mtu: 41
  rate_hz: 250
  control: {char: "5ba10002-7c11-4cb1-9c2e-2a2ec9a30000", reply: none}
  data: {char: "5ba10003-7c11-4cb1-9c2e-2a2ec9a30000"}
  start: [{write: "01"}]
  stop: [{write: "00"}]
  frame:
    seq: {at: 0, type: u16le}
    time: {at: 2, type: u32le, unit_ns: 1000000, of: first}
    samples: {at: 6, type: i16le, nv: 1000}
