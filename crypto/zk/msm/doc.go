// Package msm computes the sums of elliptic curve points that dominate the cost of Groth16 on BN254: multi-scalar
// multiplications for the prover, and for the trusted setup many multiples of one generator, multiples of many points, the
// FFT of points and a test of membership in G2.
//
// All are reduced to one operation, many independent sums of points, which an adder computes side by side in affine
// coordinates. One field inversion then serves hundreds of additions, and an addition costs 6 multiplications in G1 and
// 15 in G2. All field arithmetic is gnark-crypto's, on whole vectors, so it uses AVX-512 where that exists.
//
// Running time and memory accesses depend on the scalars, as they do in gnark-crypto.
package msm
