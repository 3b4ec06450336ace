package redistribution

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"
	"net/netip"
	"slices"
)

// span is a rule of our prefix-list: one prefix, or every address of one.
type span struct {
	prefix netip.Prefix
	ge     int // 32: the addresses; 0: the prefix itself
}

func (s span) String() string {
	if s.ge == 0 {
		return s.prefix.String()
	}
	return fmt.Sprintf("%s ge %d", s.prefix, s.ge)
}

// span returns the span that the rule permits, if the rule has the form that we write.
func (u rule) span() (span, bool) {
	s := span{u.prefix, u.ge}
	ours := u.permit && u.prefix.IsValid() && u.le == 0
	return s, ours && (u.ge == 0 || u.ge == 32 && u.prefix.Bits() < 32)
}

// cover returns the fewest spans that permit exactly the IPv4 prefixes: addresses that follow one another become one
// span, and nothing in between is ever added. ospfd re-evaluates all redistributed routes after each line (10 ms,
// measured with 1,000 addresses).
func cover(prefixes []netip.Prefix) []span {
	sorted := slices.Clone(prefixes)
	slices.SortFunc(sorted, func(a, b netip.Prefix) int {
		return cmp.Or(cmp.Compare(a.Bits(), b.Bits()), a.Addr().Compare(b.Addr()))
	})
	sorted = slices.Compact(sorted)
	var out []span
	for len(sorted) > 0 {
		n := aligned(sorted)
		s := span{prefix: sorted[0]}
		if n > 1 {
			s = span{netip.PrefixFrom(sorted[0].Addr(), 32-bits.TrailingZeros(uint(n))), 32}
		}
		out = append(out, s)
		sorted = sorted[n:]
	}
	return out
}

// aligned returns how many of the first addresses make up one prefix: a power of
// two, 1 if the first is no host route.
func aligned(sorted []netip.Prefix) int {
	if sorted[0].Bits() < 32 {
		return 1
	}
	first := number(sorted[0])
	run := 1
	for run < len(sorted) && number(sorted[run]) == first+uint64(run) {
		run++
	}
	n := 1
	for 2*n <= run && first%(2*uint64(n)) == 0 {
		n *= 2
	}
	return n
}

func number(p netip.Prefix) uint64 {
	b := p.Addr().As4()
	return uint64(binary.BigEndian.Uint32(b[:]))
}
