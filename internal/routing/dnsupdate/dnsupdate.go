// Package dnsupdate points a DNS name at this node by dynamic updates (RFC 2136) that are signed with TSIG (RFC 8945).
// No error or result contains anything from the key file.
package dnsupdate

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/semaphore"
)

// Record is a name and the addresses that it has while this node is active.
type Record struct {
	Name      string // in lower case, without the final dot
	Zone      string // the same; empty: the server is asked
	Server    string // HOST:PORT
	KeyFile   string
	Addresses []netip.Addr
	TTL       time.Duration
}

// Updater maintains one Record. It is safe for concurrent use.
type Updater struct {
	record Record
	now    func() time.Time
	queues
	reading *semaphore.Weighted // of the key file

	mu       sync.Mutex
	tested   key // the key of the last successful test update
	testedAt time.Time
}

var addressTypes = []uint16{dns.TypeA, dns.TypeAAAA}

// Reconcile reads the name's A and AAAA records, and replaces them in one update if they are wrong. It returns a
// description of the change, or "" if none was needed. There can be both a change and an error.
func (u *Updater) Reconcile(ctx context.Context) (change string, err error) {
	s, err := u.open(ctx, u.updates)
	if err != nil {
		return "", err
	}
	defer s.close()
	var found []dns.RR
	var own, other []dns.RR // the updates of the families of which this node has an address, and has none
	wrong := false
	for _, rrtype := range addressTypes {
		response, err := s.query(s.Name, rrtype)
		if err != nil {
			return "", err
		}
		have, want := recordsOf(response.Answer, s.Name, rrtype), s.wanted(rrtype)
		found = append(found, have...)
		if len(want) > 0 {
			own, wrong = append(append(own, s.rrset(rrtype, dns.ClassANY)), want...), wrong || !equal(have, want)
		} else if len(have) > 0 { // they would lead clients to the previous holder
			other = append(other, s.rrset(rrtype, dns.ClassANY))
		}
	}
	if !wrong && other == nil {
		return "", nil
	}
	change = fmt.Sprintf("set %s to %s (was: %s)", s.Name, describe(own), describe(found))
	err = s.update(slices.Concat(own, other))
	if errors.Is(err, errRefused) && other != nil {
		// The key may be restricted to one type. Clients of that family should still fail over.
		err = fmt.Errorf("%s %w to delete the %s records of %s; grant the key A and AAAA in the zone's update-policy or ACL",
			s.Server, errRefused, dns.Type(other[0].Header().Rrtype), s.Name)
		if !wrong {
			return "", err
		}
		if err := s.update(own); err != nil {
			return "", err
		}
		return change, err
	}
	if err != nil {
		return "", err
	}
	return change, nil
}

// retestAfter is how long a test update remains valid for a key. Servers log each one.
const retestAfter = time.Hour

// Preflight reports what would make Reconcile fail, and changes nothing. It tests the key's permission by an update that
// deletes the unspecified address, which no name has.
func (u *Updater) Preflight(ctx context.Context) error {
	s, err := u.open(ctx, u.preflights)
	if err != nil {
		return err
	}
	defer s.close()
	if _, err := s.query(s.Name, dns.TypeA); err != nil {
		return err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.tested == s.key && u.now().Sub(u.testedAt) < retestAfter {
		return nil
	}
	var deletions []dns.RR
	for _, a := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		if len(s.wanted(typeOf(a))) > 0 {
			deletions = append(deletions, s.address(a, dns.ClassNONE, 0))
		}
	}
	if err := s.update(deletions); err != nil {
		return err
	}
	u.tested, u.testedAt = s.key, u.now()
	return nil
}

// query asks for the server's own data.
func (s *session) query(name string, rrtype uint16) (*dns.Msg, error) {
	request := new(dns.Msg).SetQuestion(dns.Fqdn(name), rrtype)
	request.RecursionDesired = false
	response, err := s.exchange(request)
	switch {
	case err != nil:
		return nil, err
	case response.Rcode == dns.RcodeRefused:
		return nil, fmt.Errorf("%s refuses queries for %s (REFUSED); set server to the zone's primary, and check its allow-query", s.Server, s.Name)
	case response.Rcode != dns.RcodeSuccess && response.Rcode != dns.RcodeNameError:
		return nil, fmt.Errorf("%s responded %s to a query for %s; check in its log that the zone is loaded", s.Server, rcode(response), s.Name)
	case !response.Authoritative:
		return nil, s.notAuthoritative("it refers to other servers")
	}
	return response, nil
}

// zone returns the configured zone, or else the one that the server's SOA record names.
func (s *session) zone() (string, error) {
	if s.Zone != "" {
		return dns.Fqdn(s.Zone), nil
	}
	// The response for an alias has no SOA record, or that of its target. The parent is in the same zone then.
	for name := s.Name; name != ""; _, name, _ = strings.Cut(name, ".") {
		response, err := s.query(name, dns.TypeSOA)
		if err != nil {
			return "", err
		}
		if len(recordsOf(response.Answer, name, dns.TypeCNAME)) > 0 {
			continue
		}
		for _, rr := range slices.Concat(response.Answer, response.Ns) {
			if h := rr.Header(); h.Rrtype == dns.TypeSOA && dns.IsSubDomain(h.Name, dns.Fqdn(name)) {
				return h.Name, nil
			}
		}
	}
	return "", fmt.Errorf("%s names no zone for %s; set zone", s.Server, s.Name)
}

var errRefused = errors.New("refuses")

// update sends the changes as one atomic update. A server silently ignores addresses beside a CNAME record, so its
// absence is a prerequisite. A query could not tell it from a wildcard's, which does no harm.
func (s *session) update(changes []dns.RR) error {
	zone, err := s.zone()
	if err != nil {
		return err
	}
	request := new(dns.Msg).SetUpdate(zone)
	request.Answer, request.Ns = []dns.RR{s.rrset(dns.TypeCNAME, dns.ClassNONE)}, changes
	response, err := s.exchange(request)
	if err != nil {
		return err
	}
	switch response.Rcode {
	case dns.RcodeSuccess:
		return nil
	case dns.RcodeRefused:
		return fmt.Errorf("%s %w to update %s (REFUSED); grant the key this name in the zone's update-policy, and check that the server is the primary",
			s.Server, errRefused, s.Name)
	case dns.RcodeYXRrset:
		return fmt.Errorf("%s is a CNAME, which cannot have addresses; delete that record, or set name to its target", s.Name)
	case dns.RcodeNotZone:
		return s.notAuthoritative("NOTZONE")
	}
	return fmt.Errorf("%s responded %s to the update of %s; see its log, and check that it can write the zone's journal", s.Server, rcode(response), s.Name)
}

// rrset stands for all records of a type. Class ANY deletes them in an update, and class NONE requires their absence in a
// prerequisite.
func (r *Record) rrset(rrtype, class uint16) dns.RR {
	return &dns.ANY{Hdr: dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: rrtype, Class: class}}
}

func (r *Record) address(a netip.Addr, class uint16, ttl time.Duration) dns.RR {
	h := dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: typeOf(a), Class: class, Ttl: uint32(ttl / time.Second)}
	if a.Is4() {
		return &dns.A{Hdr: h, A: a.AsSlice()}
	}
	return &dns.AAAA{Hdr: h, AAAA: a.AsSlice()}
}

func (r *Record) wanted(rrtype uint16) (rrs []dns.RR) {
	for _, a := range r.Addresses {
		if typeOf(a) == rrtype {
			rrs = append(rrs, r.address(a, dns.ClassINET, r.TTL))
		}
	}
	return rrs
}

func typeOf(a netip.Addr) uint16 {
	if a.Is4() {
		return dns.TypeA
	}
	return dns.TypeAAAA
}

func recordsOf(section []dns.RR, name string, rrtype uint16) []dns.RR {
	return slices.DeleteFunc(slices.Clone(section), func(rr dns.RR) bool {
		return rr.Header().Rrtype != rrtype || !strings.EqualFold(rr.Header().Name, dns.Fqdn(name))
	})
}

// equal compares two RRsets, including their TTLs.
func equal(have, want []dns.RR) bool {
	missing := func(w dns.RR) bool {
		return !slices.ContainsFunc(have, func(h dns.RR) bool { return dns.IsDuplicate(h, w) && h.Header().Ttl == w.Header().Ttl })
	}
	return len(have) == len(want) && !slices.ContainsFunc(want, missing)
}

// describe lists the addresses among the records, with their TTL.
func describe(rrs []dns.RR) string {
	var addresses []string
	var ttl uint32
	for _, rr := range rrs {
		if h := rr.Header(); h.Class == dns.ClassINET {
			addresses, ttl = append(addresses, dns.Field(rr, 1)), h.Ttl
		}
	}
	if addresses == nil {
		return "no address"
	}
	return fmt.Sprintf("%s, TTL %d", strings.Join(addresses, ", "), ttl)
}
