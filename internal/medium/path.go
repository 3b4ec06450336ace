package medium

import "encoding/binary"

// PathReport lets a node whose gateway test fails decide whether the author is better off. No ranking reads it.
type PathReport struct {
	Gateway [2]GatewayTest // for the service's addresses of IPv4, and of IPv6
	// OnlyDoubt: the flag Unreached has no other cause than that test.
	OnlyDoubt bool
	Weight    int32 // the sum of the unit's weights
}

// GatewayTest is the result of the test of the next hop to the clients.
type GatewayTest uint8

// The results, the worst last. The numbers are on the wire.
const (
	GatewayUntested GatewayTest = iota
	GatewayPasses
	GatewayPending // the first test is in progress, or the result has just changed, or the service may have set the route
	GatewaySilent  // it does not respond, or its interface has no carrier
	GatewayMissing // the host has no route
)

// HasRoute reports whether the host is known to have a route.
func (t GatewayTest) HasRoute() bool { return t == GatewayPasses || t == GatewaySilent }

// IsSettled reports whether the test has a result.
func (t GatewayTest) IsSettled() bool { return t == GatewayPasses || t.Fails() }

// Fails reports whether the result is a doubt.
func (t GatewayTest) Fails() bool { return t == GatewaySilent || t == GatewayMissing }

const (
	pathReportSize = 8
	bitOnlyDoubt   = 1 << 0
)

// pathReport: the two tests u8, bits u8, reserved u8, weight i32.
func (w *writer) pathReport(r *PathReport) {
	b := []byte{byte(r.Gateway[0]), byte(r.Gateway[1]), 0, 0}
	if r.OnlyDoubt {
		b[2] |= bitOnlyDoubt
	}
	if *r != (PathReport{}) && w.room() >= pathReportSize {
		w.put(tagPath, binary.BigEndian.AppendUint32(b, uint32(r.Weight)))
	}
}

func parsePathReport(v []byte) (PathReport, error) {
	if err := size(v, pathReportSize); err != nil {
		return PathReport{}, err
	}
	return PathReport{
		Gateway:   [2]GatewayTest{GatewayTest(v[0]), GatewayTest(v[1])},
		OnlyDoubt: v[2]&bitOnlyDoubt != 0,
		Weight:    int32(binary.BigEndian.Uint32(v[4:])),
	}, nil
}
