//go:build lab

package cluster

import (
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/frr/ospfapi"
	"srr/internal/medium"
	"srr/internal/pki/pkitest"
	"srr/lab"
	"srr/lab/labtest"
)

// TestSigned runs a cluster with a CA, from its start to the revocation of a node.
func TestSigned(t *testing.T) {
	// Without BFD, whose sessions a busy machine loses: the cluster waits a minute longer for a silent node that was
	// briefly unreachable.
	f := newLab(t, "two", "hello")
	p := pkitest.New(t, "lab")
	dirs := map[string]string{}
	for i, host := range []string{"n1", "n2", "n3"} {
		dirs[host] = p.Node(host, routerid.ID(0x0a000001+i))
	}
	f.start(Config{
		PKI: func(host string) string { return dirs[host] }, Signatures: "require",
		Services: []Service{{Name: "web", On: Preferences{"n1": 100, "n2": 200, "n3": 300}, Settings: []string{
			fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(0)), fmt.Sprintf("run: [%s, %q]", f.Lab.EchoProgram(), lab.ServiceAddr(0)),
		}}},
	})
	f.Must(f.k.Settled(f.Ctx))
	f.Must(f.k.WaitOn(f.Ctx, "web", "n3"))
	for _, host := range []string{"n1", "n2", "n3"} {
		if f.alarm(host, "signature") || f.alarm(host, "record") {
			t.Errorf("%s does not trust its own cluster", host)
		}
	}
	labtest.Run(f, "the API is closed", testClosed)
	labtest.Run(f, "an insider", testInsider)
	labtest.Run(f, "a node is revoked", func(f *fixture) {
		p.Revoke("node/n3", dirs["n1"], dirs["n2"])
		for _, host := range []string{"n1", "n2"} {
			f.Eventually("the alarm on "+host, func() bool { return f.alarm(host, "signature") })
		}
		f.Eventually("n2 to take over what n3 ran", func() bool {
			i := f.k.Instance(f.Ctx, "n2", "web")
			return i != nil && i.State == "active/started"
		})
		p.Revoke("node/n3", dirs["n3"])
		f.Eventually("n3 to stop it once it knows", func() bool {
			i := f.k.Instance(f.Ctx, "n3", "web")
			return i != nil && i.State == "injected/stopped"
		})
	})
	labtest.Run(f, "the end", func(f *fixture) {
		f.Must(f.Lab.StopDaemon("n1"))
		if _, err := f.Lab.Exec(f.Ctx, "n1", "nft", "list", "table", "inet", "srr"); err == nil {
			f.Error("n1 keeps the rule")
		}
		if !f.reaches("n2", "10.0.0.1", true) {
			f.Error("n2 does not reach n1 in any case: nothing was shown")
		}
	})
}

func (f *fixture) alarm(host, code string) bool {
	s, err := f.k.Snapshot(f.Ctx, host)
	if err != nil {
		return false
	}
	for _, a := range s.Alarms {
		if a.Code == code {
			return true
		}
	}
	return false
}

// reaches connects to the API of n1 from a host; want is the expected result. Dropped packets cause no error, so a
// closed port takes the whole timeout.
func (f *fixture) reaches(from, address string, want bool) (open bool) {
	patience := 500 * time.Millisecond
	if want {
		patience = 30 * time.Second
	}
	_ = lab.InNamespace(f.Lab.NodeNamespace(from), func() error {
		c, err := net.DialTimeout("tcp", net.JoinHostPort(address, "2607"), patience)
		open = err == nil
		if open {
			c.Close()
		}
		return nil
	})
	return open
}

// testClosed: the API is closed on a real host, also after a crash and during the restart.
func testClosed(f *fixture) {
	closed := func(when string) {
		f.Helper()
		if f.reaches("n2", "10.0.0.1", false) || f.reaches("r1", "10.0.0.1", false) {
			f.Errorf("%s: the OSPF API of n1 is open to others", when)
		}
		if !f.reaches("n1", "127.0.0.1", true) {
			f.Errorf("%s: n1 does not reach its own", when)
		}
	}
	closed("running")
	old, _ := f.Lab.DaemonProcess("n1")
	f.Must(f.Lab.Signal("n1", "srrd", syscall.SIGKILL))
	closed("after a crash")
	f.Eventually("another srrd", func() bool {
		p, ok := f.Lab.DaemonProcess("n1")
		return ok && p.PID != old.PID
	})
	f.Must(f.k.Settled(f.Ctx))
	closed("running again")
}

// testInsider: r1 is a router of the area, and floods a well-formed record of a node that would win every election.
func testInsider(f *fixture) {
	since := time.Now()
	var c *ospfapi.Client
	f.Must(lab.InNamespace(f.Lab.NodeNamespace("r1"), func() (err error) {
		c, err = ospfapi.Dial(f.Ctx, ospfapi.Options{}, func(ospfapi.Notification) {})
		return err
	}))
	defer c.Close()
	f.Must(c.RegisterOpaqueType(f.Ctx, 10, 222))
	head := medium.Record{Author: 0x0a0000fb, Version: medium.Version{Incarnation: 1, Counter: 1}, Nonce: 1}
	node, web := head, head
	node.Node = &medium.Node{Name: "r1", Instances: 1, Flags: medium.Settled}
	web.Instance = &medium.Instance{Service: "web", Preference: 65535}
	for i, r := range []medium.Record{node, web} {
		b, err := medium.Encode("lab", r)
		f.Must(err)
		f.Must(c.Originate(f.Ctx, ospfapi.Opaque{Type: 10, OpaqueType: 222, OpaqueID: uint32(i)}, b))
	}
	f.Eventually("the alarm", func() bool { return f.alarm("n2", "signature") })
	s, err := f.k.Snapshot(f.Ctx, "n2")
	f.Must(err)
	for i := range s.Nodes {
		if s.Nodes[i].Name == "r1" {
			f.Errorf("r1 became a node: %+v", s.Nodes[i])
		}
	}
	for _, host := range f.k.Live() {
		for _, e := range f.events(host, "", since) {
			if e.From != e.To {
				f.Errorf("it moved something on %s: %+v", host, e)
			}
		}
	}
}
