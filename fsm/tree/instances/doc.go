// Package instances compiles the trees that hold the records of package directory. It has no
// behavior of its own.
//
// The compiler generates about 140 functions for each type of tree, in the package that names the
// type in a call of tree.New. Doing that here saves the work whenever package state is compiled
// again, after an edit or for its tests.
package instances
