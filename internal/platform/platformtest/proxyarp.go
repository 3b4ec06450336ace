package platformtest

import (
	"sync"

	"srr/internal/routing/lan"
)

// AnswerAllARP makes a host, virtual or real, reply to every ARP request, as the gateway of a cloud may. That includes
// probes, which the proxy ARP of Linux ignores. It ends when the result is closed.
func AnswerAllARP(k lan.Kernel) (packets lan.Packets, err error) {
	all, err := k.Interfaces()
	if err != nil {
		return nil, err
	}
	macs := map[int]mac{}
	for _, i := range all {
		if len(i.HardwareAddr) == len(mac{}) {
			macs[i.Index] = mac(i.HardwareAddr)
		}
	}
	var mu sync.Mutex
	mu.Lock() // until packets is set
	defer mu.Unlock()
	return k.OpenPackets(&mu, func(f lan.Frame) {
		p, valid := decodeARP(f.Payload)
		if !valid || p.isReply {
			return
		}
		reply := arpPacket{isReply: true, senderMAC: macs[f.Index], sender: p.target, targetMAC: p.senderMAC, target: p.sender}
		f.Payload = reply.encode()
		packets.Send(f)
	})
}
