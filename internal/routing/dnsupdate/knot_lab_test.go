//go:build lab

package dnsupdate

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"srr/internal/transport/porttest"
)

const knotConf = `server:
  listen: 127.0.0.1@%d
  rundir: %[2]s
database:
  storage: %[2]s
log:
  - target: stderr
    any: info
include: v4.key
acl:
  - id: v4
    key: v4
    action: update
    update-type: [A]
  - id: query
    key: v4
zone:
  - domain: shop.test
    storage: %[2]s
    file: zone
    acl: [v4, query]
`

// TestLabKnot: the key file is the output of keymgr. The key may change only A records, and Knot denies others by BADKEY.
func TestLabKnot(t *testing.T) {
	port := porttest.Reserve(t).Port()
	b := &bind{T: t, dir: t.TempDir(), address: fmt.Sprint("127.0.0.1:", port)}
	b.write("knot.conf", fmt.Sprintf(knotConf, port, b.dir))
	b.write("zone", zoneFile)
	b.write("v4.key", b.output("keymgr", "-t", "v4"))
	b.start("server started", "knotd", "-c", "knot.conf")

	change, err := b.updater("dual.shop.test", "v4.key", "192.0.2.1").Reconcile(t.Context())
	if change == "" || !strings.Contains(fmt.Sprint(err), "grant the key A and AAAA") {
		t.Errorf("change %q, error %v", change, err)
	}
	if got := b.lookup("dual.shop.test", dns.TypeA); got != "30 192.0.2.1" {
		t.Errorf("the name has %s", got)
	}
}
