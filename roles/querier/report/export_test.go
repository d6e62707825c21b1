package report

// BeatsOf is for tests that import test/trends, which imports this package.
var BeatsOf = beatsOf
