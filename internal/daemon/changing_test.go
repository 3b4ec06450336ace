package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/platform"
	"srr/internal/platform/platformtest"
	"srr/internal/routing/address"

	"golang.org/x/sys/unix"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/routing/address/addresstest"
	"srr/internal/service"
)

// reloadable is a daemon whose loop only serves requests. It has a Makefile whose validation blocks.
type reloadable struct {
	*Daemon
	t      *testing.T
	dir    string
	kernel *addresstest.Kernel
	serve  func(request func())
	slow   string // path of the Makefile, which reads a FIFO
}

func newReloadable(t *testing.T, services string) *reloadable {
	dir, err := os.MkdirTemp("", "srr-reload")
	if err == nil {
		err = os.Chmod(dir, 0o755) // make reads the fifo as nobody
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	d := &reloadable{t: t, dir: dir, slow: filepath.Join(dir, "slow.mk")}
	if err := unix.Mkfifo(filepath.Join(dir, "fifo"), 0o644); err != nil {
		t.Fatal(err)
	}
	d.put("slow.mk", "X := $(shell cat "+filepath.Join(dir, "fifo")+")\n%:\n")
	d.put("srr.yaml", main1+services)
	d.kernel = &addresstest.Kernel{}
	p := platform.Linux()
	p.OpenAddresses = func() (address.Kernel, error) { return d.kernel, nil }
	p.Systemd = platformtest.WithoutSystemd(t.TempDir())
	d.Daemon, err = New(t.Context(), Options{
		Config: filepath.Join(dir, "srr.yaml"), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		Platform: p,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		d.release()
		d.closers.close(d.log)
	})
	d.host.Step(node.Tick{})
	d.serve = func(request func()) { request() }
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case f := <-d.requests:
				d.serve(f)
			case <-d.ended:
				return
			}
		}
	}()
	t.Cleanup(func() {
		close(d.ended)
		<-stopped
	})
	return d
}

const main1 = "cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\nmedium: {api-filter: none}\nservices:\n"

func (d *reloadable) paths() string {
	return fmt.Sprintf("paths: {cgroup: srr, run: %[1]s/run, state: %[1]s/state, pki: %[1]s/pki}\n", d.dir)
}

func (d *reloadable) put(name, text string) {
	d.t.Helper()
	if name == "srr.yaml" && !strings.Contains(text, "paths:") {
		text += d.paths()
	}
	if err := os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o644); err != nil {
		d.t.Fatal(err)
	}
}

// awaitValidation waits until the slow Makefile is being validated. Closing the result lets the validation finish.
func (d *reloadable) awaitValidation() *os.File {
	d.t.Helper()
	for range clock.Every(d.t.Context(), time.Millisecond) {
		f, err := os.OpenFile(filepath.Join(d.dir, "fifo"), os.O_WRONLY|unix.O_NONBLOCK, 0)
		if err == nil {
			return f
		}
		if !errors.Is(err, unix.ENXIO) { // ENXIO: no reader yet
			break
		}
	}
	d.t.Fatal("nobody looked")
	return nil
}

// active brings a service out of the inactive state.
func (d *reloadable) active(name string) {
	d.host.Step(node.Tick{})
	if call, ok := d.core.Output().Calls[name]; ok {
		d.host.Step(node.Done{Service: name, ID: call.ID, Result: service.Result{Outcome: service.OK}})
	}
	if d.host.Inactive(name) {
		d.t.Fatal(d.core.State(name))
	}
}

func (d *reloadable) inForce() string {
	var out []string
	for i := range d.config.Load().Services {
		s := &d.config.Load().Services[i]
		out = append(out, s.Name+" "+s.Agent.Unit+s.Agent.Make+s.Agent.Exec)
	}
	return strings.TrimSpace(strings.Join(out, ", "))
}

// TestReloadsInTurn: reloads apply in the order in which they read the file. An older file that is slow to validate
// does not replace a newer one.
func TestReloadsInTurn(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1]}\n  b: {addresses: [10.1.0.2], make: "+d.slow+"}\n")
	first, second := make(chan error), make(chan error)
	go func() { first <- d.Reload(t.Context()) }()
	fifo := d.awaitValidation()
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1]}\n  c: {addresses: [10.1.0.3]}\n")
	if d.reloading.TryLock() {
		t.Error("another reload may read while this one looks")
		d.reloading.Unlock()
	}
	go func() { second <- d.Reload(t.Context()) }()
	fifo.Close()
	if err := errors.Join(<-first, <-second); err != nil {
		t.Error(err)
	}
	if got := d.inForce(); got != "a , c" {
		t.Errorf("in force: %s", got)
	}
}

// TestNobodyWaits: a request that is cancelled during the validation of agents changes nothing.
func TestNobodyWaits(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	file := func(name string) bool { _, err := os.Stat(filepath.Join(d.dir, "conf.d", name)); return err == nil }
	for what, change := range map[string]func(context.Context) error{
		"reload": func(ctx context.Context) error {
			d.put("srr.yaml", main1+"  b: {addresses: [10.1.0.2], make: "+d.slow+"}\n")
			return d.Reload(ctx)
		},
		"save": func(ctx context.Context) error {
			d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1]}\n")
			_, err := (&editor{d.Daemon, t.TempDir()}).Save(ctx, "b", "services:\n  b: {addresses: [10.1.0.2], make: "+d.slow+"}\n")
			return err
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		end := make(chan error)
		go func() { end <- change(ctx) }()
		fifo := d.awaitValidation()
		cancel()
		if err := <-end; !errors.Is(err, context.Canceled) || d.inForce() != "a" || file("b.yaml") {
			t.Errorf("%s: %v, in force %s, written %t", what, err, d.inForce(), file("b.yaml"))
		}
		fifo.Close()
	}
}

// TestPendingChange: a change that needs an inactive service is deferred on request, raises an alarm, does not block
// unrelated changes, and is dropped when it is removed from the file.
func TestPendingChange(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.1.0.1], exec: /bin/true}\n")
	d.active("web")
	configure := func(program, more string) {
		d.put("srr.yaml", main1+"  web: {addresses: [10.1.0.1], exec: "+program+"}\n"+more)
	}
	expect := func(what string, err error, force string, alarms int) {
		t.Helper()
		if got := d.inForce(); err != nil || got != force || len(d.files.pending.alarms()) != alarms {
			t.Errorf("%s: %v; in force %s; %+v", what, err, got, d.files.pending.alarms())
		}
	}
	configure("/bin/false", "  b: {addresses: [10.1.0.2]}\n")
	err := d.Reload(t.Context())
	if r, ok := errors.AsType[*api.Refusal](err); !ok || len(r.List) != 1 || r.Text != "some changes need an inactive service; 1 change is in force" ||
		r.Advice != "srrctl reload-config --pending && srrctl deactivate web && srrctl activate web" {
		t.Errorf("refused: %+v", r)
	}
	expect("a stranger", nil, "b , web /bin/true", 1)
	d.retryPending()
	if d.files.pending.waitsFor("web") {
		t.Error("it was refused, and waits")
	}
	reply, err := d.reload(t.Context(), true)
	expect("pending", err, "b , web /bin/true", 1)
	if reply.Text != "0 changes are in force, 1 more when their services are inactive" || !d.files.pending.waitsFor("web") {
		t.Errorf("%+v", reply)
	}
	configure("/bin/false", "  b: {addresses: [10.1.0.2]}\n  c: {addresses: [10.1.0.3]}\n")
	expect("somebody else's reload", d.Reload(t.Context()), "b , c , web /bin/true", 1)
	configure("/bin/true", "")
	_ = d.Reload(t.Context())
	if d.files.pending.waitsFor("web") {
		t.Error("what is not in the file waits")
	}
}

// TestMistakesAreShown: an alarm warns that the next srrd would not start. It replaces the alarm about an older file.
func TestMistakesAreShown(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.1.0.1], exec: /bin/true}\n")
	d.active("web")
	for _, c := range []struct{ services, shown string }{
		{"  web: {addresses: [10.1.0.1], exec: /bin/false}\n", "exec"},
		{"  web: {addresses: [10.1.0.1], preference: high}\n", "a restart would fail"},
		{"  web: {addresses: [10.1.0.1], exec: /bin/true}\n", ""},
	} {
		d.put("srr.yaml", main1+c.services)
		err := d.Reload(t.Context())
		alarms := d.configAlarms()
		if (err != nil) != (c.shown != "") || len(alarms) > 1 || (len(alarms) == 1) != (c.shown != "") || len(alarms) == 1 && !strings.Contains(alarms[0].Text, c.shown) {
			t.Errorf("%s%v, %+v", c.services, err, alarms)
		}
	}
}

// TestPendingIsNotPassedBy: a service that an operator deactivates and activates again gets its pending definition.
func TestPendingIsNotPassedBy(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.1.0.1], exec: /bin/true}\n")
	d.active("web")
	d.put("srr.yaml", main1+"  web: {addresses: [10.1.0.1], exec: /bin/false}\n")
	if _, err := d.reload(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	for _, verb := range []node.Verb{node.Deactivate, node.Activate} {
		if _, err := d.core.Command(d.host.Now(), node.Command{Verb: verb, Subject: "web"}); err != nil {
			t.Fatal(err)
		}
	}
	now := d.host.Now()
	for range 100 { // all its primitives succeed at once
		now.Boot += 100e6
		o := d.core.Output()
		d.core.Step(now, node.Tick{})
		for name, p := range o.Probes {
			d.core.Step(now, node.Probed{Service: name, ID: p.ID})
		}
		for name, c := range o.Calls {
			if c.Primitive == service.Activate && d.inForce() != "web /bin/false" {
				t.Fatal("activated as it was")
			}
			d.core.Step(now, node.Done{Service: name, ID: c.ID, Result: service.Result{Outcome: service.OK}})
		}
		d.retryPending()
	}
	if got := d.inForce(); got != "web /bin/false" || d.files.pending != nil || d.host.Inactive("web") {
		t.Errorf("in force: %s, waits %+v, inactive %t", got, d.files.pending, d.host.Inactive("web"))
	}
}

// TestPendingAddress: an address of another service is added to a running one only when no reachable node lists it for
// the other service any more. A move of the other service does not free it.
func TestPendingAddress(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.1.0.1]}\n")
	d.active("web")
	d.put("srr.yaml", main1+"  web: {addresses: [10.1.0.1, 10.1.0.9]}\n")
	const n2 = routerid.ID(0x0a000002)
	seen := func(counter uint64, flags medium.InstanceFlags, addresses ...string) {
		b := &medium.Instance{Service: "db", State: service.Started, Flags: flags}
		for _, a := range addresses {
			b.Addresses = append(b.Addresses, netip.MustParseAddr(a))
		}
		r := medium.Record{Author: n2, Boot: medium.BootID{2}, Version: medium.Version{Incarnation: 1, Counter: counter}, Instance: b}
		d.host.Step(node.Medium{Event: medium.Seen{Record: r}})
	}
	d.host.Step(node.Medium{Event: medium.Up{}})
	d.host.Step(node.Medium{Event: medium.Reachable{Routers: map[routerid.ID]medium.Reach{n2: {State: medium.ReachUp}}}})
	d.host.Step(node.Medium{Event: medium.Seen{Record: medium.Record{
		Author: n2, Boot: medium.BootID{2}, Version: medium.Version{Incarnation: 1, Counter: 1}, Node: &medium.Node{Name: "n2"},
	}}})
	seen(2, medium.Announced, "10.1.0.2", "10.1.0.9")
	err := d.Reload(t.Context())
	if r, ok := errors.AsType[*api.Refusal](err); !ok || len(r.List) != 1 || !strings.Contains(r.List[0], "db on n2 announces 10.1.0.9") || !strings.HasPrefix(r.Advice, "srrctl reload-config --pending;") {
		t.Fatalf("%+v", err)
	}
	d.put("srr.yaml", main1)
	if err := os.Mkdir(filepath.Join(d.dir, "conf.d"), 0o755); err != nil {
		t.Fatal(err)
	}
	d.put("conf.d/web.yaml", "services:\n  web: {addresses: [10.1.0.1]}\n")
	_, err = (&editor{d.Daemon, t.TempDir()}).Save(t.Context(), "web", "services:\n  web: {addresses: [10.1.0.1, 10.1.0.9]}\n")
	if r, ok := errors.AsType[*api.Refusal](err); !ok || r.Rule != "address" {
		t.Errorf("the console: %+v", err)
	}
	d.put("conf.d/web.yaml", "services:\n  web: {addresses: [10.1.0.1, 10.1.0.9]}\n")
	reply, err := d.reload(t.Context(), true)
	if err != nil || reply.Text != "0 changes are in force, 1 more when no other service has their addresses" {
		t.Fatalf("%+v, %v", reply, err)
	}
	has := func() int { d.retryPending(); return len(d.config.Load().Service("web").Addresses) }
	seen(3, 0, "10.1.0.2", "10.1.0.9")
	if has() != 1 {
		t.Error("taken while the other one is moved")
	}
	seen(4, medium.Announced, "10.1.0.2")
	if has() != 2 || d.files.pending != nil {
		t.Errorf("%v is free, and does not come: %+v", "10.1.0.9", d.files.pending)
	}
}

// TestDoubts: srrd accepts a configuration with warnings and reports them. The console refuses to write one.
func TestDoubts(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1], preference: 0100}\n")
	reply, err := d.reload(t.Context(), false)
	if alarms := d.configAlarms(); err != nil || !strings.Contains(strings.Join(reply.Warnings, "\n"), "octal") || len(alarms) != 1 || !strings.Contains(alarms[0].Text, "octal") {
		t.Errorf("%v %+v, %+v", err, reply, alarms)
	}
	console := &editor{d.Daemon, t.TempDir()}
	save := func(preference string) error {
		_, err := console.Save(t.Context(), "b", "services:\n  b: {addresses: [10.1.0.2], preference: "+preference+"}\n")
		return err
	}
	if r, ok := errors.AsType[*api.Refusal](save("0100")); !ok || len(r.List) != 1 || !strings.Contains(r.List[0], "b.yaml:2:42: 0100 is an octal number") {
		t.Errorf("%+v", r)
	}
	if err := save("100"); err != nil || d.inForce() != "a , b" {
		t.Errorf("%v, in force %s", err, d.inForce())
	}
}

// TestDetachLooksFirst: detach is refused if the next srrd could not start.
func TestDetachLooksFirst(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	detach := func() error {
		_, err := (&apiBackend{d.Daemon}).Do(t.Context(), api.Command{Verb: api.Detach, Author: "op"})
		return err
	}
	d.put("srr.yaml", main1+"  a: {adresses: [10.1.0.1]}\n")
	r, ok := errors.AsType[*api.Refusal](detach())
	if !ok || !strings.Contains(strings.Join(r.List, "\n"), `unknown key "adresses"`) || d.exit.detach {
		t.Errorf("%+v, detaching %t", r, d.exit.detach)
	}
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1]}\n")
	if err := detach(); err != nil || !d.exit.detach {
		t.Errorf("%v, detaching %t", err, d.exit.detach)
	}
}

// TestRestartLeavesTheCoreToTheLoop: a restart after a configuration change must access the core only in the loop,
// since a concurrent map access is fatal. The core is therefore nil outside the loop here.
func TestRestartLeavesTheCoreToTheLoop(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	core := d.core
	d.core, d.serve = nil, func(request func()) {
		d.core = core
		request()
		d.core = nil
	}
	d.put("srr.yaml", main1+"  b: {addresses: [10.1.0.2]}\n")
	if err := d.Detach(t.Context()); err != nil || !d.exit.detach {
		t.Errorf("%v, detaching %t", err, d.exit.detach)
	}
}

// TestAddressesComeAndGo: the addresses of a running service change without deactivating it.
func TestAddressesComeAndGo(t *testing.T) {
	d := newReloadable(t, "  web: {addresses: [10.1.0.1], exec: /bin/true}\n")
	d.active("web")
	d.put("srr.yaml", main1+"  web: {addresses: [10.1.0.1, 10.1.0.2], exec: /bin/true}\n")
	if err := d.Reload(t.Context()); err != nil || len(d.config.Load().Service("web").Addresses) != 2 || d.host.Inactive("web") {
		t.Errorf("%v: %v, inactive %t", err, d.config.Load().Service("web").Addresses, d.host.Inactive("web"))
	}
	for _, r := range d.core.Output().Records {
		if r.Instance != nil && !slices.Contains(r.Instance.Addresses, netip.MustParseAddr("10.1.0.2")) {
			t.Errorf("flooded: %v", r.Instance.Addresses)
		}
	}
}
