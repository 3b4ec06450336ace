package witness

import (
	"context"

	"srr/internal/pki/certsync"
	"srr/internal/transport/members"
)

// syncCertificates exchanges CRLs with the other voters and renews the certificate there, until ctx ends.
func (w *witness) syncCertificates(ctx context.Context) {
	certsync.New(certsync.Options{
		Network: w.platform.Sockets, Identity: w.identity, Dir: w.config.Paths.PKI, Node: w.config.Name, Log: w.log, Directory: w.directory, Alarm: w.noteRenewal,
	}).Run(ctx)
}

// directory returns the vote ports of the current servers, or without a history those of the voters.
func (w *witness) directory() members.Directory {
	if w.history == nil || w.history.View().Trust == nil {
		return members.OfVoters(w.voter.Set().Members, w.links, nil)
	}
	return members.OfServers(w.history.View().Trust).On(members.VotePort)
}
