package zk

// pinned holds the SHA-256 of each full-size circuit's constraints, by proof
// system. Changing a circuit changes its hash and invalidates all existing
// keys, so the circuits of a released proof system must never change.
var pinned = map[string]map[Circuit]string{
	System1: {
		Epoch:     "438ec2bfdc26a944e6ba1210d1b044187a4478e9467a35a24d2043b4d09f27c1",
		Answer4:   "4c20b4bd670c95517bbd0c10b69d2c7cd306363977f8a441d68b69e58c8988e1",
		Answer16:  "9471f2ba9a1ea98962e06c1e4c162136ae082e5b0f75c5a7ca36fb0be96c5919",
		KeyShare:  "1ff8fa05b95a5b96f48581a769547462ce77c2bec1345fb361eb7455f8817d61",
		KeySwitch: "ed27d54f0cc489c5193b22b367fda88d47c555def1932d198ff8cbfb14c657a5",
	},
	System2: {
		Epoch:     "aeed18259f3334441777774ea0b45bee8da27d1212b132d4ade85fa46fae2a74",
		Answer4:   "d27dc2e3f1d9bcd4ff572a374a9fb815f3bd288fdd4f36a295861b606d42194b",
		Answer16:  "3172976e1633e6798027161e7cc3f8218c861b2d8411fe6dc404a24955ab5723",
		KeyShare:  "1ff8fa05b95a5b96f48581a769547462ce77c2bec1345fb361eb7455f8817d61",
		KeySwitch: "ed27d54f0cc489c5193b22b367fda88d47c555def1932d198ff8cbfb14c657a5",
	},
	System3: {
		Epoch:     "86b562d19e9969b745bf9f5992fc0efc187cbcfb8b177ee0544b1d94424afd31",
		Answer4:   "4c6b7d324f41d1b06dea072e9adfa80cc74d3e49b81764163169fe5d37c273f3",
		Answer16:  "0108ef1f6e74b0f532f65d5632b1d4c39f558badbfcff6af1a06bca0d5326782",
		KeyShare:  "1ff8fa05b95a5b96f48581a769547462ce77c2bec1345fb361eb7455f8817d61",
		KeySwitch: "709cef02e02dc70d6ecc29aa18d66906a835382ebf426a34a25499553c5635b3",
	},
}

// Pin returns the SHA-256 of the constraints of a proof system's circuit, without compiling it.
func Pin(system string, c Circuit) [32]byte {
	h, _ := parseHash(pinned[system][c]) // TestCircuitsArePinned checks the constants
	return h
}
