//go:build lab

package versus

import (
	"path/filepath"
	"testing"

	"srr/lab/labtest"
)

func TestMain(m *testing.M) { labtest.Main(m) }

// TestVersusKeepalived plays scenarios in which SRR's margin is wide enough for a loaded machine.
// make versus-keepalived plays all.
func TestVersusKeepalived(t *testing.T) {
	build, err := filepath.Abs("../../build")
	if err != nil {
		t.Fatal(err)
	}
	o := Options{SRRD: filepath.Join(build, "srrd"), Logs: filepath.Join(build, "versus-logs"), Jobs: 4, Out: t.Output()}
	if err := Run(t.Context(), o, "sick-node-returns", "rolling-restart", "sick-standby-not-promoted", "pause-standby-long"); err != nil {
		t.Fatal(err)
	}
}
