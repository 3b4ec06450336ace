package anycast

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"text/tabwriter"
	"time"

	"github.com/miekg/dns"

	"srr/lab"
)

const (
	flowsPerRound = 2000
	// firstPort is the source port of the first flow. No port is used twice, because a server keeps the socket of a broken
	// flow.
	firstPort   = 10000
	flowTimeout = 10 * time.Second
)

// flow is an established TCP connection to the service.
type flow struct {
	conn *dns.Conn
	node string // that accepted it
}

// ask returns the node that answers a query on the flow.
func (f flow) ask() (string, error) {
	if err := errors.Join(f.conn.SetDeadline(time.Now().Add(flowTimeout)), f.conn.WriteMsg(question(1))); err != nil {
		return "", err
	}
	m, err := f.conn.ReadMsg()
	if err != nil {
		return "", err
	}
	return answeredBy(m), nil
}

// breakage counts flows, and those that broke.
type breakage struct{ flows, broken int }

func (b breakage) String() string {
	return fmt.Sprintf("%d of %d (%.0f%%)", b.broken, b.flows, 100*float64(b.broken)/float64(max(b.flows, 1)))
}

// rehashing is the result of one change of the next hops.
type rehashing struct {
	own    breakage // flows to the node that left or returned
	others breakage
}

// measureRehashing drains and undrains each node in turn, and prints the share of established TCP flows that break.
func (s *show) measureRehashing(ctx context.Context) error {
	s.printf("\nEstablished TCP flows that break when r1 rehashes, of %d opened before each change:\n\n", flowsPerRound)
	table := tabwriter.NewWriter(s.Out, 0, 0, 3, ' ', 0)
	defer func() { _ = table.Flush() }()
	fmt.Fprintln(table, "  node\tit leaves: its own\tit leaves: on the other nodes\tit returns")
	port := firstPort
	measure := func(host string, change func(context.Context, string) error) (rehashing, error) {
		port += flowsPerRound
		return s.rehash(port-flowsPerRound, host, func() error { return change(ctx, host) })
	}
	for _, host := range hosts {
		left, err := measure(host, s.drain)
		if err != nil {
			return err
		}
		returned, err := measure(host, s.undrain)
		if err != nil {
			return err
		}
		fmt.Fprintf(table, "  %s\t%v\t%v\t%v\n", host, left.own, left.others, returned.others)
		if left.own.flows == 0 || left.own.broken != left.own.flows || returned.own.flows > 0 {
			return fmt.Errorf("%s had no flows before its drain, or had some after it", host)
		}
	}
	control, err := measure("", func(context.Context, string) error { return nil })
	if err == nil && control.others.broken > 0 {
		err = fmt.Errorf("%v flows broke without any change, so the measurement is invalid", control.others)
	}
	return err
}

// rehash opens flows from consecutive source ports, makes a change that concerns a host, and queries on each flow again.
func (s *show) rehash(port int, host string, change func() error) (r rehashing, err error) {
	flows, err := s.openFlows(port)
	defer func() {
		for _, f := range flows {
			_ = f.conn.Close()
		}
	}()
	if err != nil {
		return r, fmt.Errorf("open TCP flow %d: %w", len(flows), err)
	}
	if err := change(); err != nil {
		return r, err
	}
	for _, f := range flows {
		count := &r.others
		if f.node == host {
			count = &r.own
		}
		count.flows++
		if node, _ := f.ask(); node != f.node {
			count.broken++
		}
	}
	return r, nil
}

// openFlows returns the flows that it has opened, also with an error.
func (s *show) openFlows(port int) (flows []flow, err error) {
	err = lab.InNamespace(s.lab.NodeNamespace("cl"), func() error {
		for i := range flowsPerRound {
			dialer := net.Dialer{Timeout: flowTimeout, LocalAddr: &net.TCPAddr{Port: port + i}, KeepAlive: -1}
			conn, err := dialer.Dial("tcp4", netip.AddrPortFrom(serviceAddr, 53).String())
			if err != nil {
				return err
			}
			f := flow{conn: &dns.Conn{Conn: conn}}
			f.node, err = f.ask()
			flows = append(flows, f)
			if err != nil {
				return err
			}
		}
		return nil
	})
	return flows, err
}
