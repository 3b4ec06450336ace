package identity

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"srr/internal/base/routerid"
)

// Kind is the purpose of a certificate of the cluster's CA.
type Kind string

// The kinds. A node has two certificates: browsers do not support Ed25519, and the record-signing key must never
// authenticate a connection.
const (
	KindNode    Kind = "node"    // TLS of a node, as server and as client
	KindRecords Kind = "records" // the key that signs a node's flooded records
	KindUser    Kind = "user"    // a person's client certificate
	KindWitness Kind = "witness" // TLS of a node that only votes: no ospfd, so no router ID
	KindConsole Kind = "console" // TLS of a node's console, as server only
)

// Holder is the subject of a certificate of the cluster's CA. It is encoded as URIs (subject alternative names)
// whose host is the cluster:
//
//	srr://CLUSTER/node/NAME      srr://CLUSTER/router/10.0.0.1
//	srr://CLUSTER/records/NAME   srr://CLUSTER/router/10.0.0.1
//	srr://CLUSTER/user/NAME      srr://CLUSTER/role/operator
//	srr://CLUSTER/witness/NAME
//
// A console's URIs are described at consoleURIs.
//
// A witness's certificate is valid only for voting. It has its own kind, so that a node without witness support
// rejects it altogether.
//
// No other field identifies the holder: the common name is for display.
type Holder struct {
	Kind     Kind
	Name     string
	RouterID routerid.ID // of nodes, records and consoles
	Role     Role        // of users
}

// String describes the holder for messages.
func (h Holder) String() string {
	if h.RouterID == 0 {
		return string(h.Kind) + " " + h.Name
	}
	return fmt.Sprintf("%s %s (%s)", h.Kind, h.Name, h.RouterID)
}

// servesConsole reports whether h may answer at a console's address.
func (h Holder) servesConsole() bool { return h.Kind == KindNode || h.Kind == KindConsole }

const (
	scheme     = "srr"
	pathRouter = "router"
	pathRole   = "role"
)

var (
	nodeName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)
	userName = regexp.MustCompile(`^[a-z0-9][a-z0-9._@-]{0,63}$`)
)

// ClusterURI returns the URI in the certificate of a cluster's CA.
func ClusterURI(cluster string) *url.URL { return uri(cluster, "ca", cluster) }

// URIs returns how h is written into a certificate.
func (h Holder) URIs(cluster string) ([]*url.URL, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	if !nodeName.MatchString(cluster) {
		return nil, fmt.Errorf("%.40q is not a cluster name: want %s", cluster, nodeName)
	}
	switch h.Kind {
	case KindWitness:
		return []*url.URL{uri(cluster, string(h.Kind), h.Name)}, nil
	case KindConsole:
		return h.consoleURIs(cluster), nil
	}
	second := uri(cluster, pathRouter, h.RouterID.String())
	if h.Kind == KindUser {
		second = uri(cluster, pathRole, h.Role.String())
	}
	return []*url.URL{uri(cluster, string(h.Kind), h.Name), second}, nil
}

func uri(cluster, key, value string) *url.URL {
	return &url.URL{Scheme: scheme, Host: cluster, Path: "/" + key + "/" + value}
}

// CheckUser validates a user name and an assignable role.
func CheckUser(name string, role Role) error {
	return Holder{Kind: KindUser, Name: name, Role: role}.check()
}

func (h Holder) check() error {
	name := nodeName
	if h.Kind == KindUser {
		name = userName
	}
	switch {
	case !name.MatchString(h.Name):
		return fmt.Errorf("%.80q is not the name of a %s: want %s", h.Name, h.Kind, name)
	case h.Kind == KindUser && (h.Role == Nobody || h.Role > Administrator):
		return errors.New("a user needs a role: viewer, operator or administrator")
	case (h.Kind == KindNode || h.Kind == KindRecords || h.Kind == KindConsole) && h.RouterID == 0:
		return errors.New("a node needs a router ID")
	}
	return nil
}

// errNotNamed means that a certificate has no SRR URI.
var errNotNamed = errors.New("it names no member or user of the cluster")

// HolderOf is the inverse of Holder.URIs. Duplicate, missing or unknown URIs of our scheme, and those of another
// cluster, are errors: a partial identity is never accepted.
func HolderOf(cluster string, uris []*url.URL) (Holder, error) {
	said := map[string]string{}
	for _, u := range uris {
		if !strings.EqualFold(u.Scheme, scheme) {
			continue
		}
		key, value, err := split(cluster, u)
		if err != nil {
			return Holder{}, err
		}
		if _, twice := said[key]; twice {
			return Holder{}, fmt.Errorf("it names two of %s", key)
		}
		said[key] = value
	}
	if len(said) == 0 {
		return Holder{}, errNotNamed
	}
	h, err := assemble(said)
	if i := slices.IndexFunc(uris, isConsoleURI); err == nil && i >= 0 {
		return consoleOf(cluster, path.Base(uris[i].Path), h.RouterID, uris)
	}
	return h, err
}

// consoleScheme is a scheme that releases without console certificates ignore.
const consoleScheme = "srr-console"

func isConsoleURI(u *url.URL) bool { return strings.EqualFold(u.Scheme, consoleScheme) }

// consoleURIs are
//
//	srr-console://CLUSTER/console/NAME   srr://CLUSTER/node/ALIAS   srr://CLUSTER/router/10.0.0.1
//
// Releases that know no console certificates read a node with the right router ID, and a name that
// no node has. That is what they need: they verify a console by its router ID or host name, but a
// voter, a replica or a peer by its node name. The certificate is not valid for clients.
func (h Holder) consoleURIs(cluster string) []*url.URL {
	own := uri(cluster, string(KindConsole), h.Name)
	own.Scheme = consoleScheme
	sum := sha256.Sum256([]byte(h.Name))
	alias := fmt.Sprintf("console-%x", sum[:12])
	return []*url.URL{own, uri(cluster, string(KindNode), alias), uri(cluster, pathRouter, h.RouterID.String())}
}

// consoleOf accepts exactly what consoleURIs writes.
func consoleOf(cluster, name string, id routerid.ID, uris []*url.URL) (Holder, error) {
	h := Holder{Kind: KindConsole, Name: name, RouterID: id}
	want, err := h.URIs(cluster)
	if err != nil {
		return Holder{}, err
	}
	if !slices.EqualFunc(uris, want, func(a, b *url.URL) bool { return a.String() == b.String() }) {
		return Holder{}, errors.New("it must name one console, its alias and the router, and nothing else")
	}
	return h, nil
}

// split takes srr://CLUSTER/KEY/VALUE apart.
func split(cluster string, u *url.URL) (key, value string, err error) {
	key, value, ok := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	plain := uri(cluster, key, value)
	switch {
	case u.Host != cluster:
		return "", "", fmt.Errorf("it belongs to cluster %.40q, not to %q", u.Host, cluster)
	case !ok || u.String() != plain.String():
		return "", "", fmt.Errorf("%.100q is not like srr://CLUSTER/node/NAME", u)
	}
	return key, value, nil
}

func assemble(said map[string]string) (h Holder, err error) {
	for _, k := range []Kind{KindNode, KindRecords, KindUser, KindWitness} {
		if name, ok := said[string(k)]; ok {
			if h.Kind != "" {
				return Holder{}, fmt.Errorf("it is of a %s and of a %s", h.Kind, k)
			}
			h.Kind, h.Name = k, name
		}
	}
	second, words := pathRouter, 2
	switch h.Kind {
	case KindUser:
		second = pathRole
		h.Role, err = ParseRole(said[pathRole])
	case KindWitness:
		second, words = string(KindWitness), 1
	default:
		h.RouterID, err = routerid.Parse(said[pathRouter])
	}
	if _, ok := said[second]; err != nil || !ok || len(said) != words {
		return Holder{}, errors.New("it must name one node or records, and the router, or one user, and the role, or one witness, and nothing else")
	}
	if err := h.check(); err != nil {
		return Holder{}, err
	}
	return h, nil
}
