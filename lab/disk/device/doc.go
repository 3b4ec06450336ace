// Package device has the tests of nbd devices. They can damage their machine, so `make test-guests` runs them in a
// guest of the lab.
package device
