package cli

import (
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestContexts(t *testing.T) {
	a := newAfar(t)
	dead, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer dead.Close()
	go func() {
		for c, err := dead.Accept(); err == nil; c, err = dead.Accept() {
			c.Close()
		}
	}()
	file := fmt.Appendf(nil, "clusters:\n  shop: {consoles: ['%s'], ca: %s, cert: %s}\n  limping: {consoles: ['%s', '%[1]s'], ca: %[2]s, cert: %[3]s}\n",
		a.n1, a.env["SRR_CA"], a.env["SRR_CERT"], dead.Addr())
	a.env = map[string]string{"SRR_CLUSTERS": a.file("clusters.yaml", file), "SRR_CONTEXT": "shop"}
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"contexts", exitOK, "shop     " + a.n1},
		{"nodes", exitOK, "n2"},
		{"--context limping nodes", exitOK, "trying " + a.n1},
		{"--context limping drain", exitUnreachable, dead.Addr().String()}, // it must not drain another node
		{"--context limping doctor", exitUnreachable, "from the context limping"},
		{"--server " + a.n1 + " nodes", exitOK, "n2"}, // with the context's certificate
		{"ca list", exitUsage, "SRR_CONTEXT"},
		{"completion bash", exitOK, "srrctl"},
		{"--context limping --server " + a.n1 + " nodes", exitOK, "n2"},
		{"--context shpo nodes", exitUsage, `no cluster "shpo"`},
		{"--context shop --socket x nodes", exitUsage, "not both"},
		{"--context shop ca list", exitUsage, "local files"},
	} {
		if code, out, errOut := a.run(t.Context(), strings.Fields(c.args)...); code != c.code || !strings.Contains(out+errOut, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q: %s%s", c.args, code, c.code, c.want, out, errOut)
		}
	}
	a.env["SRR_SERVER"] = dead.Addr().String()
	if code, _, errOut := a.run(t.Context(), "drain"); code != exitUsage || !strings.Contains(errOut, "both SRR_CONTEXT and SRR_SERVER") {
		t.Errorf("two selected targets: exit code %d: %s", code, errOut)
	}
}
