package daemon

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/api"
)

// TestRestartWithOtherPaths: with other paths the next srrd would not find the processes and the state. So detach is
// refused, and the advice does not promise that services keep running.
func TestRestartWithOtherPaths(t *testing.T) {
	const services = "  a: {addresses: [10.1.0.1]}\n"
	for paths, stays := range map[string]bool{"cgroup: srr": false, "/run": false, "/state": false, "/pki": true} {
		d := newReloadable(t, services)
		d.put("srr.yaml", main1+services+strings.Replace(d.paths(), paths, paths+"2", 1))
		r, ok := errors.AsType[*api.Refusal](d.Reload(t.Context()))
		if !ok || strings.Contains(r.Advice, "services keep running") != stays {
			t.Errorf("%s: the reload says %+v", paths, r)
		}
		if _, err := (&apiBackend{d.Daemon}).Do(t.Context(), api.Command{Verb: api.Detach, Author: "op"}); (err == nil) != stays || d.exit.detach != stays {
			t.Errorf("%s: an operator's detach: %v, detaching %t", paths, err, d.exit.detach)
		}
		d = newReloadable(t, services)
		d.put("srr.yaml", main1+services+strings.Replace(d.paths(), paths, paths+"2", 1))
		if err := d.Detach(t.Context()); (err == nil) != stays || d.exit.detach != stays {
			t.Errorf("%s: %v, detaching %t", paths, err, d.exit.detach)
		}
	}
}
