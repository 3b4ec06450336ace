package enrol

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
)

// probeTimeout bounds ClusterAt, which delays the creation of each cluster whose other hosts are off.
const probeTimeout = 2 * time.Second

// ClusterAt returns the cluster named in the certificate of the server at HOST:PORT; "": there is no such server.
// The answer is not authenticated, so it may only prevent an action.
func ClusterAt(ctx context.Context, network sockets.Dialer, address string) (cluster string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, // this host has no CA yet
		VerifyConnection: func(state tls.ConnectionState) error {
			uris := state.PeerCertificates[0].URIs
			if len(uris) > 0 {
				if _, err := identity.HolderOf(uris[0].Host, uris); err == nil {
					cluster = uris[0].Host
				}
			}
			return errors.New("only the certificate is needed")
		},
	}
	_, _ = dialTLS(ctx, network, address, config) // it always fails
	return cluster
}
