// Package faults runs fault injection scripts on a real cluster, and checks the invariants after each.
//
// testdata/*.txt are the scripts. They consist of faults, as srr-lab fault names them, srrctl commands, and
// expectations. verbs_lab_test.go lists all verbs, docs/internals/faults.md the titles of all scripts.
package faults
