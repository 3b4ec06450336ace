package journey

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"srr/lab"
	"srr/lab/poll"
)

// hypervisorAddress is on the client, in the lab's own network.
const hypervisorAddress = "192.0.2.200:8080"

// errHypervisorHangs is the device's error, which the status must show.
var errHypervisorHangs = errors.New("the hypervisor does not respond")

// installFenceAgent stands in for the guide's agent and options files.
const installFenceAgent = `cat >/usr/sbin/fence_virsh <<'END'
#!/bin/sh
while IFS== read -r name value; do
	case $name in
	action) action=$value ;;
	plug) plug=$value ;;
	esac
done
if [ "$action" = metadata ]; then
	echo '<resource-agent><parameters><parameter name="plug"/></parameters>'
	echo '<actions><action name="on"/><action name="off"/><action name="status"/></actions></resource-agent>'
	exit 0
fi
reply=$(busybox wget -qO- "http://` + hypervisorAddress + `/?plug=$plug&action=$action")
echo "$reply"
case $reply in
Success | "Status: ON") exit 0 ;;
"Status: OFF") exit 2 ;;
esac
exit 1
END
chmod 755 /usr/sbin/fence_virsh
umask 077
mkdir -p /etc/srr/fence
for node in n1 n2; do echo plug=$node >/etc/srr/fence/$node; done
sync`

// hypervisor is a fence device that switches the guests of a site with a shared disk.
type hypervisor struct {
	site     *site
	lifetime context.Context
	server   http.Server
	outlets  map[string]*outlet

	hangs      atomic.Bool  // every action fails
	slow       atomic.Bool  // the power is cut only after slowSwitch
	failedOffs atomic.Int32 // while it hung
}

// outlet is a guest whose commands wait until it has booted, like a reader who logs in.
type outlet struct {
	host
	off       atomic.Bool
	switching sync.Mutex // held until the guest is off, or has booted
	bootErr   error
}

func (o *outlet) RunWith(ctx context.Context, input io.Reader, argv ...string) (string, error) {
	if err := o.awaitBoot(); err != nil {
		return "", err
	}
	return o.host.RunWith(ctx, input, argv...)
}

func (o *outlet) awaitBoot() error {
	o.switching.Lock()
	defer o.switching.Unlock()
	return o.bootErr
}

// startHypervisor replaces the hosts of the site by outlets. The caller must close it.
func startHypervisor(lifetime context.Context, s *site) (*hypervisor, error) {
	var listener net.Listener
	err := lab.InNamespace(s.lab.NodeNamespace(client), func() (err error) {
		listener, err = net.Listen("tcp", hypervisorAddress)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("start the fence device: %w", err)
	}
	h := &hypervisor{site: s, lifetime: lifetime, outlets: map[string]*outlet{}}
	for name, g := range s.guests {
		h.outlets[name] = &outlet{host: g}
		s.hosts[name] = h.outlets[name]
	}
	h.server.Handler = h
	go func() { _ = h.server.Serve(listener) }() // it ends with close
	return h, nil
}

func (h *hypervisor) close() error {
	err := h.server.Close()
	for _, o := range h.outlets {
		err = errors.Join(err, o.awaitBoot())
	}
	return err
}

func (h *hypervisor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	action := r.FormValue("action")
	name := r.FormValue("plug")
	reply, err := h.perform(r.Context(), action, name)
	if err != nil {
		reply = "Failed: " + err.Error()
	}
	fmt.Fprintf(h.site.transcript, "%s fence device: %s %s: %s\n", time.Now().Format(time.TimeOnly), action, name, reply)
	fmt.Fprintln(w, reply)
}

func (h *hypervisor) perform(ctx context.Context, action, name string) (string, error) {
	switch o := h.outlets[name]; {
	case o == nil:
		return "", errors.New("no such guest")
	case h.hangs.Load():
		if action == "off" {
			h.failedOffs.Add(1)
		}
		return "", errHypervisorHangs
	case action == "off":
		return "Success", h.switchOff(ctx, name)
	case action == "on":
		h.switchOn(name)
		return "Success", nil
	case o.off.Load():
		return "Status: OFF", nil
	}
	return "Status: ON", nil
}

// switchOff leaves the guest on if the agent is killed before the device has acted.
func (h *hypervisor) switchOff(ctx context.Context, name string) error {
	if h.slow.Load() {
		if err := poll.Sleep(ctx, slowSwitch); err != nil {
			return err
		}
	}
	o := h.outlets[name]
	o.switching.Lock()
	defer o.switching.Unlock()
	if o.off.Load() {
		return nil
	}
	if err := h.site.guests[name].PowerOff(); err != nil {
		return err
	}
	h.site.shared.reset(name)
	o.off.Store(true)
	return nil
}

// switchOn returns while the guest boots.
func (h *hypervisor) switchOn(name string) {
	o := h.outlets[name]
	if !o.off.Swap(false) {
		return
	}
	o.switching.Lock()
	go func() {
		defer o.switching.Unlock()
		ctx, cancel := context.WithTimeout(h.lifetime, phaseLimit)
		defer cancel()
		o.bootErr = h.site.powerOn(ctx, name)
	}()
}
