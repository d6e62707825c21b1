package report

// BeatsOf is for tests that import test/courses, which imports this package.
var BeatsOf = beatsOf
