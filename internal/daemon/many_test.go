package daemon

import (
	"fmt"
	"strings"
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/services"
	"srr/internal/medium"
	"srr/internal/platform"
)

// TestTooManyServices: other nodes store a limited number of records per node. More services are accepted, with a
// warning.
func TestTooManyServices(t *testing.T) {
	d := newReloadable(t, "  s0: {addresses: [10.9.0.0]}\n")
	for _, n := range []int{medium.MaxInstances, medium.MaxInstances + 1} {
		var text, out strings.Builder
		for i := range n {
			fmt.Fprintf(&text, "  s%d: {addresses: [10.9.%d.%d]}\n", i, i/256, i%256)
		}
		d.put("srr.yaml", main1+text.String())
		if err := config.Check(t.Context(), d.opt.Config, services.Prober{Host: platform.Linux()}, &out); err != nil {
			t.Fatal(err)
		}
		reply, err := d.reload(t.Context(), false)
		if err != nil || len(d.config.Load().Services) != n {
			t.Fatalf("%d of %d are in force: %v", len(d.config.Load().Services), n, err)
		}
		warning := fmt.Sprintf("%d services: other nodes store at most %d records per node", n, medium.MaxInstances)
		for what, output := range map[string]string{"check-config": out.String(), "reload": strings.Join(reply.Warnings, "\n")} {
			if strings.Contains(output, warning) != (n > medium.MaxInstances) {
				t.Errorf("%s, %d services: %.300s", what, n, output)
			}
		}
	}
}
