package witness

import (
	"context"

	"srr/internal/identity/certsync"
)

// syncCertificates exchanges CRLs with the other voters and renews the certificate there, until ctx ends.
func (w *witness) syncCertificates(ctx context.Context) {
	certsync.New(certsync.Options{
		Identity: w.identity, Dir: w.config.Paths.PKI, Node: w.config.Name, Log: w.log,
		Directory: func() (all []certsync.Endpoint) {
			for _, m := range w.renewers() {
				all = append(all, certsync.Endpoint{Node: m.Node, Address: m.Address.String()})
			}
			return all
		},
		Alarm: w.noteRenewal,
	}).Run(ctx)
}
