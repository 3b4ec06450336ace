package identity

import (
	"crypto/x509"
	"errors"
	"time"
)

// RoleOf returns the role that a cluster's CA has written into a user's certificate. It fails for any other
// certificate, whose role only that cluster's access rules know.
func RoleOf(cas []*x509.Certificate, user *x509.Certificate, now time.Time) (Role, error) {
	if len(cas) == 0 {
		return Nobody, errors.New("there is no CA")
	}
	name, err := clusterOf(cas[0])
	if err != nil {
		return Nobody, err
	}
	a := authorities{name: name, cluster: cas}
	v, err := a.verify([]*x509.Certificate{user}, x509.ExtKeyUsageClientAuth, now)
	if err != nil {
		return Nobody, err
	}
	if v.holder.Kind != KindUser {
		return Nobody, errors.New("it is not a user's certificate")
	}
	return v.holder.Role, nil
}
