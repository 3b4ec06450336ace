package daemon

import (
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/config/wizard"
	"srr/internal/daemon/services"
	"srr/internal/platform"
)

// TestOwnLAN: a host route to an address in a connected subnet, as with keepalived, reaches no client. Commands that
// write a configuration refuse it, and those that load one warn. Each message names the interface and the subnet.
func TestOwnLAN(t *testing.T) {
	lan, inside := ownLAN(t)
	const there = "  a: {addresses: [198.51.100.1]}\n"
	service := "  web: {addresses: [" + inside.String() + "]}\n"
	refused := func(err error) string {
		if r, ok := errors.AsType[*api.Refusal](err); ok {
			return strings.Join(r.List, "\n")
		}
		return ""
	}
	for caller, output := range map[string]func(*reloadable) string{
		"init": func(d *reloadable) string {
			o := wizard.Options{File: d.dir + "/new.yaml", Yes: true, RouterID: "10.0.0.1", Service: wizard.FirstService{Name: "web", Address: inside.String()}}
			err := wizard.Run(t.Context(), o, wizard.Env{In: strings.NewReader(""), Out: t.Output(), Hostname: "n1", Subnets: []subnet.Connected{lan}})
			if err == nil {
				return "written"
			}
			return err.Error()
		},
		"console": func(d *reloadable) string {
			_, err := (&editor{d.Daemon, t.TempDir()}).Save(t.Context(), "web", "services:\n"+service)
			return refused(err)
		},
		"check-config": func(d *reloadable) string {
			d.put("srr.yaml", main1+there+service)
			var out strings.Builder
			if err := config.Check(t.Context(), d.opt.Config, services.Prober{Host: platform.Linux()}, &out); err != nil {
				t.Error(err)
			}
			return out.String()
		},
		"reload": func(d *reloadable) string {
			d.put("srr.yaml", main1+there+service)
			reply, err := d.reload(t.Context(), false)
			if err != nil {
				t.Error(err)
			}
			return strings.Join(reply.Warnings, "\n")
		},
		"start": func(d *reloadable) string {
			d.put("srr.yaml", main1+there+service)
			var log strings.Builder
			d.log = slog.New(slog.NewTextHandler(&log, nil))
			if err := d.openConfig(); err != nil {
				t.Error(err)
			}
			return log.String()
		},
	} {
		t.Run(caller, func(t *testing.T) {
			if text := output(newReloadable(t, there)); !strings.Contains(text, lan.Subnet.String()) || !strings.Contains(text, lan.Interface) {
				t.Errorf("%s is in %s of %s, and it says: %s", inside, lan.Subnet, lan.Interface, text)
			}
		})
	}
}

// ownLAN is a subnet that this host is connected to, and an address in it that is not its own.
func ownLAN(t *testing.T) (subnet.Connected, netip.Addr) {
	all, err := subnet.Read()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		for _, a := range []netip.Addr{c.Addr.Next(), c.Addr.Prev()} {
			if !c.Addr.IsLoopback() && !c.Subnet.IsSingleIP() && c.Subnet.Contains(a) {
				return c, a
			}
		}
	}
	t.Skip("this host is connected to no subnet")
	return subnet.Connected{}, netip.Addr{}
}
