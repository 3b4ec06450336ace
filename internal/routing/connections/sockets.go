package connections

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"srr/internal/routing/tickle"
)

// TCP is the TCP stack of the network namespace of the process.
type TCP struct{}

// Version returns a text that changes when a connection is opened or closed; "" if that is unknown. It is far cheaper
// than Sockets, for which the kernel walks its whole hash table.
func (TCP) Version() string {
	b, _ := os.ReadFile("/proc/net/snmp") // without it, the version is unknown
	const activeOpens, currEstab = 5, 9
	at := bytes.LastIndex(b, []byte("\nTcp:"))
	if at < 0 {
		return ""
	}
	counters := bytes.SplitN(b[at:], []byte(" "), currEstab+2)
	if len(counters) <= currEstab {
		return ""
	}
	return string(bytes.Join(counters[activeOpens:currEstab+1], []byte(" ")))
}

// The layout of linux/inet_diag.h. Unlike SOCK_DIAG_BY_FAMILY, TCPDIAG_GETSOCK lists both families in one walk.
const (
	tcpDiagGetSock  = 18
	diagRequestSize = 60
	diagStatesAt    = 52
	diagMessageSize = 72
	// awaitedStates are those in which the other end may be waiting for this one.
	awaitedStates = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT | 1<<unix.BPF_TCP_FIN_WAIT1 |
		1<<unix.BPF_TCP_LAST_ACK
)

// Sockets appends the connections that end on this host. It omits those of LVS's virtual servers, which a director
// that is also a real server continues to serve after a move.
func (TCP) Sockets(all []tickle.Connection) ([]tickle.Connection, error) {
	diag, err := openNetlink(unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, fmt.Errorf("list sockets: %w", err)
	}
	defer diag.close()
	table, _ := os.ReadFile("/proc/net/ip_vs") // missing without LVS
	balanced := virtualServers(string(table))
	request := make([]byte, diagRequestSize)
	binary.NativeEndian.PutUint32(request[diagStatesAt:], awaitedStates)
	err = diag.call(tcpDiagGetSock, unix.NLM_F_DUMP, request, func(m []byte) {
		if len(m) < diagMessageSize {
			return
		}
		c := tickle.Connection{Local: diagEndpoint(m[0], m[8:], m[4:]), Remote: diagEndpoint(m[0], m[24:], m[6:])}
		if !balanced[c.Local] && !balanced[netip.AddrPortFrom(c.Local.Addr(), 0)] {
			all = append(all, c)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("list sockets, which needs the kernel module tcp_diag: %w", err)
	}
	return all, nil
}

func diagEndpoint(family byte, address, port []byte) netip.AddrPort {
	a := netip.AddrFrom16([16]byte(address)).Unmap()
	if family == unix.AF_INET {
		a = netip.AddrFrom4([4]byte(address))
	}
	return netip.AddrPortFrom(a, binary.BigEndian.Uint16(port))
}

// virtualServers parses the lines "TCP  C0000250:0050 rr" and "TCP  [2001:0db8:…]:0050 rr". Port 0 means all ports.
func virtualServers(table string) map[netip.AddrPort]bool {
	all := map[netip.AddrPort]bool{}
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) < 2 || f[0] != "TCP" {
			continue
		}
		colon := max(strings.LastIndexByte(f[1], ':'), 0)
		host := strings.Trim(f[1][:colon], "[]")
		a, _ := netip.ParseAddr(host) // an invalid one matches no socket
		if v4, err := strconv.ParseUint(host, 16, 32); err == nil {
			a = netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(v4))))
		}
		if port, err := strconv.ParseUint(f[1][colon+1:], 16, 16); err == nil {
			all[netip.AddrPortFrom(a, uint16(port))] = true
		}
	}
	return all
}
