package foreground

import (
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"srr/internal/agent/agenttest"
	"srr/internal/service"
)

// TestServer is the helper process of TestStartEndsWhenListening.
func TestServer(t *testing.T) {
	address := os.Getenv("SRR_TEST_LISTEN")
	if address == "" {
		return
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	time.Sleep(time.Minute)
}

func TestStartEndsWhenListening(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	other, err := net.Listen("tcp", "127.0.0.2:0") // a socket of another process proves nothing
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	one, two := netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")
	for name, c := range map[string]struct {
		action    service.Primitive
		addresses []netip.Addr
		want      service.Outcome
	}{
		"its address":       {service.Start, []netip.Addr{one}, service.OK},
		"one of two":        {service.Start, []netip.Addr{one, two}, service.TimedOut},
		"without addresses": {service.Start, nil, service.TimedOut},
		"restart":           {service.Restart, []netip.Addr{one}, service.TimedOut},
	} {
		t.Run(name, func(t *testing.T) {
			a := shell(t, host(t), "SRR_TEST_LISTEN=127.0.0.1:0 exec "+self+" -test.run '^TestServer$'", Options{Settle: time.Hour})
			req := agenttest.Request(c.action)
			req.Env.Addresses, req.Timeout = c.addresses, 500*time.Millisecond
			if c.want == service.OK {
				req.Timeout = 30 * time.Second
			}
			if res := a.Call(t.Context(), req); res.Outcome != c.want {
				t.Errorf("%+v", res)
			}
		})
	}
}
