package plausible

// The tests lie in a package of their own, because the readers of records import this one.
var Mean, Extent = mean, extent
