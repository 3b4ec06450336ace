package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"srr/lab"
	"srr/lab/poll"
	"srr/lab/trial"
)

// runFloorLAN measures the loss of n2 on the plain LAN without any daemon: after three missed heartbeats, n3 takes the
// address and sends one gratuitous ARP.
func (r *runner) runFloorLAN(ctx context.Context, c testCase) error {
	timers := heartbeatLabel(quickHeartbeat)
	if r.measured(c.name, timers) {
		return nil
	}
	l, err := lab.Up(ctx, lab.Options{Topology: "lan", Timers: "hello"})
	if err != nil {
		return err
	}
	from, to := "n2", "n3"
	err = takeAddress(l, from)
	if err == nil {
		err = r.repeat(c.name, timers, "none", func() (trial.Sample, error) {
			defer func() { from, to = to, from }()
			return floorTrialLAN(ctx, l, from, to)
		})
	}
	return errors.Join(err, l.Close())
}

func floorTrialLAN(ctx context.Context, l *lab.Lab, from, to string) (trial.Sample, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	heard, err := heartbeats(ctx, l, from, to)
	if err != nil {
		return trial.Sample{}, err
	}
	defer heard.Close()
	taken := make(chan error, 1)
	go func() {
		var err error
		for err == nil {
			_ = heard.SetReadDeadline(time.Now().Add(3 * quickHeartbeat)) // if it is closed, the next read fails
			_, err = heard.Read(make([]byte, 1))
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = takeAddress(l, to)
		}
		taken <- err
	}()
	t := trial.Trial{
		ICMP:  []netip.Addr{peerAddr},
		Fault: func(context.Context) error { return l.Unplug(from) },
		Done:  func(context.Context) error { return <-taken },
	}
	out, err := t.Run(ctx, l, time.Minute)
	return out["icmp"], errors.Join(err, l.PowerOn(from))
}

// heartbeats sends heartbeats from one node to another until ctx ends, and returns the receiving socket.
func heartbeats(ctx context.Context, l *lab.Lab, from, to string) (heard *net.UDPConn, err error) {
	n, err := l.Topology().Node(to)
	if err != nil {
		return nil, err
	}
	var sender *net.UDPConn
	at := net.UDPAddrFromAddrPort(netip.AddrPortFrom(n.RouterID, 8446))
	err = errors.Join(
		lab.InNamespace(l.NodeNamespace(to), func() (err error) { heard, err = net.ListenUDP("udp4", at); return err }),
		lab.InNamespace(l.NodeNamespace(from), func() (err error) { sender, err = net.DialUDP("udp4", nil, at); return err }),
	)
	if err != nil {
		return nil, fmt.Errorf("open sockets for heartbeats: %w", err)
	}
	go func() {
		defer sender.Close()
		for ctx.Err() == nil {
			_, _ = sender.Write([]byte{0}) // dropped while the node is off
			_ = poll.Sleep(ctx, quickHeartbeat)
		}
	}()
	return heard, nil
}

// takeAddress adds peerAddr to a node, until its next power loss, and sends one gratuitous ARP.
func takeAddress(l *lab.Lab, node string) error {
	return lab.InNamespace(l.NodeNamespace(node), func() error {
		dev, err := netlink.LinkByName("eth0")
		if err != nil {
			return err
		}
		ip := peerAddr.AsSlice()
		if err := netlink.AddrReplace(dev, &netlink.Addr{IPNet: &net.IPNet{IP: ip, Mask: net.CIDRMask(24, 32)}, ValidLft: 3600, PreferedLft: 3600}); err != nil {
			return err
		}
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		request := slices.Concat([]byte{0, 1, 8, 0, 6, 4, 0, 1}, dev.Attrs().HardwareAddr, ip, make([]byte, 6), ip) // RFC 826
		arp := binary.NativeEndian.Uint16([]byte{8, 6})
		return unix.Sendto(fd, request, 0, &unix.SockaddrLinklayer{Protocol: arp, Ifindex: dev.Attrs().Index, Halen: 6, Addr: [8]byte{255, 255, 255, 255, 255, 255}})
	})
}
