package versus

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// scenario is a keepalived.conf and a sequence of actions on the hosts that run it. By default it plays on the topology
// lab.Uplink. At the start each host runs haproxy, and n1 is master.
type scenario struct {
	name, about string
	source      string // the public report that it comes from, if any
	// conf is keepalived.conf, with "; " for a line break. $PRIORITY, $SELF and $PEER differ by host, and so does
	// $UNICAST1 to $UNICAST3: the unicast settings for all hosts in that network.
	conf       string
	topology   string   // default: uplink
	priorities []int    // of n1, n2 and perhaps n3; default: 150 and 100
	network    string   // a shell command that each host runs at boot
	prepare    string   // actions before keepalived or srrd starts
	clients    []client // default: cl, asking at the virtual IP
	steps      []step
	except     exception
	pause      *pause // nil unless the scenario pauses hosts
	// outagesOnly: notifications are not compared, since keepalived's nodes also change state on a LAN that has no clients.
	outagesOnly bool
}

// step is one or more actions (see bed.act), and the time in which their outage is measured.
type step struct {
	actions string
	seconds int
	// master serves the clients at the end, and the step is extended until it does. With keepalived
	// that must happen, or the scenario does not show what it is meant to.
	master string
}

// unserved is the master of a step at whose end keepalived's clients get no response.
const unserved = ""

// anyHost is the master of a step after which the daemons may differ in their choice.
const anyHost = "any host"

// client is a node that sends HTTP requests to an IPv4 address, or echo requests to an IPv6 address.
type client struct {
	node    string
	address netip.Addr
}

// exception is a known difference from keepalived.
type exception struct {
	reason   string        // a quotation from docs/keepalived.md that explains it
	longer   time.Duration // how much longer each outage may be, besides the tolerance
	notified notifications // SRR's sequences, where they are not keepalived's
}

const virtualIP = "10.71.1.80"

func from(node, address string) client { return client{node, netip.MustParseAddr(address)} }

func (s *scenario) allClients() []client {
	if s.clients == nil {
		return []client{from("cl", virtualIP)}
	}
	return s.clients
}

func (s *scenario) allPriorities() []int {
	if s.priorities == nil {
		return []int{150, 100}
	}
	return s.priorities
}

func (s *scenario) hosts() []string { return []string{"n1", "n2", "n3"}[:len(s.allPriorities())] }

func hostAddress(i int) string { return fmt.Sprintf("10.71.1.%d", i+1) }

// render returns the keepalived.conf of host number i.
func (s *scenario) render(i int) string {
	conf := s.conf
	for network := 1; network <= 3; network++ {
		conf = strings.ReplaceAll(conf, fmt.Sprint("$UNICAST", network), s.unicast(i, network))
	}
	return strings.NewReplacer(
		"; ", "\n", "{ ", "{\n", " }", "\n}",
		"$PRIORITY", strconv.Itoa(s.allPriorities()[i]), "$SELF", hostAddress(i), "$PEER", hostAddress(1-min(i, 1)),
	).Replace("global_defs { script_user root }; " + conf + "\n")
}

func (s *scenario) unicast(host, network int) string {
	var peers []string
	for other := range s.hosts() {
		if other != host {
			peers = append(peers, fmt.Sprintf("10.71.%d.%d", network, other+1))
		}
	}
	return fmt.Sprintf("unicast_src_ip 10.71.%d.%d; unicast_peer { %s }", network, host+1, strings.Join(peers, "; "))
}

var checkInterval = regexp.MustCompile(`\binterval (\d+)`)

// tolerance is one check interval: a fault comes at any time between two checks. Without a check
// it is the advertisement interval.
func (s *scenario) tolerance() time.Duration {
	seconds := 0
	if m := checkInterval.FindStringSubmatch(s.conf); m != nil {
		seconds, _ = strconv.Atoi(m[1])
	}
	return time.Duration(cmp.Or(seconds, 1)) * time.Second
}

// instance is a vrrp_instance that records its notifications.
func instance(name string, id int, link, address, more string) string {
	return fmt.Sprintf("vrrp_instance %s { interface %s; virtual_router_id %d; priority $PRIORITY; "+
		"virtual_ipaddress { %s }; notify /etc/keepalived/record; %s }; ", name, link, id, address, more)
}

// vip is the usual instance.
func vip(more string) string { return instance("vip", 51, "eth0", virtualIP+"/24", more) }

// tracked is the usual instance with a track_script that sends a request to the local haproxy.
func tracked(script, more string) string {
	return "vrrp_script proxy { script /etc/keepalived/check; " + script + " }; " + vip("track_script { proxy }; "+more)
}

// files are beside keepalived.conf on each host.
var files = map[string]string{
	"haproxy.cfg": `global
  maxconn 100
  nbthread 1
defaults
  mode http
  timeout client 5s
frontend web
  bind :80
  http-request return status 200
`,
	"check": `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/80 && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && read -r _ status _ <&3 && [ "$status" = 200 ]
`,
	"check-or-stop": `#!/bin/sh
/etc/keepalived/check || kill "$(cat /run/keepalived.pid)"
exit 0
`,
	"record": `#!/bin/sh
echo "$*" >>/etc/keepalived/log/notifications
`,
	"record-address": `#!/bin/sh
if ip -o address | grep -qF ' ` + virtualIP + `/'; then address=present; else address=absent; fi
exec /etc/keepalived/record SCRIPT address "$1" $address
`,
	"record-later": `#!/bin/sh
(sleep 2; /etc/keepalived/record SCRIPT child ended) >/dev/null 2>&1 &
`,
	"proxy": `#!/bin/sh
[ "$1" = stop ] || exec /usr/sbin/haproxy -D -f /etc/keepalived/haproxy.cfg -p /run/haproxy.pid
[ ! -e /run/haproxy.pid ] || { kill "$(cat /run/haproxy.pid)"; rm /run/haproxy.pid; }
`,
}
