package versus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"

	"srr/lab"
)

// Offsets in an ARP packet for Ethernet and IPv4 (RFC 826). The sender's IP address lies between them.
const (
	arpSenderMAC = 8
	arpTargetMAC = 18
)

// watchARP begins to collect the ARP packets that reach the client. They wait in the socket's buffer.
func (b *bed) watchARP() error {
	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))
	return lab.InNamespace(b.lab.NodeNamespace("cl"), func() error {
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, int(protocol))
		if err != nil {
			return fmt.Errorf("capture ARP: %w", err)
		}
		b.arp = fd
		return nil
	})
}

func (b *bed) closeARP() error {
	if b.arp == 0 {
		return nil
	}
	return unix.Close(b.arp)
}

// announcementsOf counts the collected packets in which a host claims the virtual IP.
func (b *bed) announcementsOf(host string) (count int, err error) {
	var link *net.Interface
	err = lab.InNamespace(b.lab.NodeNamespace(host), func() (err error) {
		link, err = net.InterfaceByName("eth0")
		return err
	})
	if err != nil {
		return 0, err
	}
	sender := append(bytes.Clone(link.HardwareAddr), netip.MustParseAddr(virtualIP).AsSlice()...)
	packet := make([]byte, 64)
	for {
		n, err := unix.Read(b.arp, packet)
		if errors.Is(err, unix.EAGAIN) {
			return count, nil
		}
		if err != nil {
			return 0, fmt.Errorf("capture ARP: %w", err)
		}
		if n >= arpTargetMAC && bytes.Equal(packet[arpSenderMAC:arpTargetMAC], sender) {
			count++
		}
	}
}
