//go:build linux

package cli

import (
	"fmt"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// What replaces the commands for members' certificates in a shared cluster.
const (
	useNodeAdd    = "add a member with srrctl node add NAME=ADDRESS, or reinstall one with srrctl node replace NAME"
	useNodeRemove = "a CRL does not exclude a member; use srrctl node remove NAME or srrctl node replace NAME"
	useRotate     = "replace the CA with srrctl ca rotate"
)

// unlessShared refuses a command in a shared cluster, where the history decides on members and CAs.
func (a *app) unlessShared(instead string) error {
	if identity.Shared(a.pki) {
		return fmt.Errorf("this cluster is shared: %s", instead)
	}
	return nil
}

// formerlyIssued returns the registers of the former CAs that a shared cluster still accepts.
func (a *app) formerlyIssued() (all []ca.Entry) {
	if !identity.Shared(a.pki) {
		return nil
	}
	for _, dir := range ca.OtherDirs(a.pki) {
		if c, err := ca.OpenAccepted(dir); err == nil {
			all = append(all, c.Issued()...)
			c.Close()
		}
	}
	return all
}
