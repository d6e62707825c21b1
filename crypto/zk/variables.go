package zk

import "github.com/consensys/gnark/frontend"

func blank(n int) []frontend.Variable { return make([]frontend.Variable, n) }

func vars(v ...frontend.Variable) []frontend.Variable { return v }

func concat(lists ...[]frontend.Variable) []frontend.Variable {
	var out []frontend.Variable
	for _, l := range lists {
		out = append(out, l...)
	}
	return out
}

// sumOf adds any number of variables in one pass: adding them one by one would
// copy ever longer expressions.
func sumOf(api arithmetic, v []frontend.Variable) frontend.Variable {
	switch len(v) {
	case 0:
		return 0
	case 1:
		return v[0]
	}
	return api.Add(v[0], v[1], v[2:]...)
}

// upTo returns the table of constants 0..n-1.
func upTo(n int) []frontend.Variable {
	t := make([]frontend.Variable, n)
	for i := range t {
		t[i] = i
	}
	return t
}

// shifted returns v·2^bits.
func shifted(api arithmetic, v frontend.Variable, bits int) frontend.Variable {
	return api.Mul(v, pow2(bits))
}

// joinBytes returns the number whose bytes, low first, are b.
func joinBytes(api arithmetic, b []frontend.Variable) frontend.Variable { return join(api, 8, b...) }

// join returns sum v_i·2^(bits·i): the number whose digits are v, low first.
func join(api arithmetic, bits int, v ...frontend.Variable) frontend.Variable {
	terms := make([]frontend.Variable, len(v))
	for i, x := range v {
		terms[i] = api.Mul(x, pow2(bits*i))
	}
	return sumOf(api, terms)
}
