package identity

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"sync"
	"time"
)

// maxCachedPaths is well above the number of members and users that are connected at once.
const maxCachedPaths = 1024

// pathCache keeps certification paths whose signatures are valid, since each open connection is verified again every few
// seconds. Dates and revocations are not cached. A nil cache keeps nothing.
type pathCache struct {
	mu    sync.Mutex
	paths map[pathKey][]*x509.Certificate
}

// pathKey is all that a verification depends on, except for the time and the revocations.
type pathKey struct {
	roots, chain [sha256.Size]byte
	use          x509.ExtKeyUsage
	isUndated    bool
}

func newPathCache() *pathCache { return &pathCache{paths: map[pathKey][]*x509.Certificate{}} }

func digestOfAll(certs []*x509.Certificate) (sum [sha256.Size]byte) {
	h := sha256.New()
	for _, c := range certs {
		h.Write(c.Raw) // DER includes its length
	}
	h.Sum(sum[:0])
	return sum
}

// get returns nil unless it has a path that is valid at that time.
func (p *pathCache) get(key pathKey, now time.Time) []*x509.Certificate {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	isOutOfDate := func(c *x509.Certificate) bool { return !isValidAt(c, now) }
	if slices.ContainsFunc(p.paths[key], isOutOfDate) {
		return nil
	}
	return p.paths[key]
}

func (p *pathCache) put(key pathKey, path []*x509.Certificate) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.paths) >= maxCachedPaths {
		clear(p.paths)
	}
	p.paths[key] = path
}
