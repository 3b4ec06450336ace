package cli

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/doctor/hostcheck"
	"srr/internal/doctor/hostcheck/hosttest"
	"srr/internal/identity"
	"srr/internal/pki/enrol"
)

// TestJoinPlatform: a host is refused only for a role that it cannot fill, and the token remains valid.
func TestJoinPlatform(t *testing.T) {
	const server, witness = "n2 --router-id 10.0.0.2", "pi"
	for name, c := range map[string]struct {
		host             hostcheck.Facts
		ospf, configured bool
		node, refusal    string
	}{
		"server with control groups v1":    {hosttest.RHEL8, false, false, server, "grubby"},
		"witness with control groups v1":   {hosttest.RHEL8, true, false, witness, ""},
		"OSPF without the API":             {hosttest.RHEL9, true, false, server, "without the OSPF API"},
		"peers without the API":            {hosttest.RHEL9, false, false, server, ""},
		"new server on an old kernel":      {hosttest.Ubuntu2004, false, false, server, "Linux 5.10"},
		"existing server on an old kernel": {hosttest.Ubuntu2004, true, true, server, ""},
		"existing server with groups v1":   {hosttest.RHEL8, false, true, server, "grubby"},
		"hybrid control groups":            {hosttest.SLES15SP5, true, false, server, ""},
	} {
		t.Run(name, func(t *testing.T) {
			here, there := newFiles(t), newFiles(t)
			here.now, there.now = time.Now, time.Now // TLS uses the real clock
			here.do("ca init --cluster shop", "")
			here.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
			s := httptest.NewUnstartedServer(&enrol.Handler{Dir: filepath.Join(here.dir, identity.DirCA), Log: slog.New(slog.DiscardHandler), OSPF: c.ospf})
			s.TLS = here.store(here.dir, "n1", 1).ServerTLS()
			s.StartTLS()
			defer s.Close()
			there.stdin = here.do("token "+c.node+" --server "+s.Listener.Addr().String(), "")

			mainFile := filepath.Join(t.TempDir(), "srr.yaml")
			if c.configured {
				if err := os.WriteFile(mainFile, []byte("cluster: shop\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			there.host = c.host
			there.do("join --config "+mainFile, c.refusal)
			if c.refusal == "" {
				return
			}
			if _, err := os.Stat(there.dir); err == nil {
				t.Error("the refused join wrote files")
			}
			there.host = hosttest.Debian12
			there.do("join --config "+mainFile, "")
		})
	}
}

// TestDoctorWithoutDaemon: doctor names the fault of the host that keeps srrd from running.
func TestDoctorWithoutDaemon(t *testing.T) {
	s := &shell{env: map[string]string{"SRR_SOCKET": "/nonexistent"}, host: hosttest.RHEL8}
	if code, _, errOut := s.run(t.Context(), "doctor"); code != exitUnreachable || !strings.Contains(errOut, "only control groups v1") {
		t.Errorf("code %d: %s", code, errOut)
	}
}
