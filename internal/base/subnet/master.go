package subnet

import (
	"bytes"
	"encoding/binary"
	"syscall"
)

const iflaInfoSlaveKind = 4 // IFLA_INFO_SLAVE_KIND, within IFLA_LINKINFO

// MasterKind returns the type of the device that an interface is a port of, such as "bridge" or "vrf"; "" if
// there is none, or that cannot be read.
func MasterKind(name string) string {
	dump, _ := syscall.NetlinkRIB(syscall.RTM_GETLINK, syscall.AF_UNSPEC)
	messages, _ := syscall.ParseNetlinkMessage(dump)
	for _, m := range messages {
		if m.Header.Type == syscall.RTM_NEWLINK && len(m.Data) >= syscall.SizeofIfInfomsg {
			if link := m.Data[syscall.SizeofIfInfomsg:]; text(attribute(link, syscall.IFLA_IFNAME)) == name {
				return text(attribute(attribute(link, syscall.IFLA_LINKINFO), iflaInfoSlaveKind))
			}
		}
	}
	return ""
}

func text(value []byte) string { return string(bytes.TrimRight(value, "\x00")) }

// attribute returns the value of the first attribute of a type (rtnetlink(7)); nil: there is none.
func attribute(b []byte, kind uint16) []byte {
	for len(b) >= syscall.SizeofRtAttr {
		size := int(binary.NativeEndian.Uint16(b))
		if size < syscall.SizeofRtAttr || size > len(b) {
			break
		}
		if binary.NativeEndian.Uint16(b[2:])&^syscall.NLA_F_NESTED == kind {
			return b[syscall.SizeofRtAttr:size]
		}
		b = b[min(len(b), (size+3)&^3):]
	}
	return nil
}
