package filescan

import (
	"math/rand/v2"
	"strings"
	"testing"

	"srr/internal/drift"
)

// Each seed draws the file systems at a mount point, and the way by which a service reaches a file there.
func TestScanStopsBeforeMountsThatCouldHarm(t *testing.T) {
	const differs = "differs between"
	const refused = "mount /etc/a b, which SRR does not read"
	stacks := []struct{ kinds, implied, declared string }{
		{"ext4", differs, differs},
		{"nfs4", "", differs},
		{"fuse.glusterfs", "", refused},
		{"gfs2", "", refused},
		{"autofs ext4", "", refused},
		{"ext4 fuse", "", refused},
	}
	ways := []Spec{
		{Agent: &unit{Words: []string{"/etc/app"}}},
		{Agent: &unit{EnvironmentFiles: []string{"/etc/a b/*"}}},
		{Agent: &unit{Definitions: []string{"/etc/a b/f"}, Mounts: []string{"/etc/a b"}}},
		{Include: []string{"/etc"}, Exclude: []string{"/etc/app"}},
		{Include: []string{"/etc/a b/f"}},
		{Include: []string{"/etc/app"}, Agent: &unit{Words: []string{"/etc/app"}}},
	}
	roots := map[string]string{"n1": t.TempDir(), "n2": t.TempDir()}
	for node, root := range roots {
		shell(t, root, `mkdir -p proc/self etc/app "etc/a b"; ln -s "../a b/f" etc/app; echo `+node+` >"etc/a b/f"`)
	}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		stack := stacks[random.IntN(len(stacks))]
		spec := ways[random.IntN(len(ways))]
		shell(t, roots["n1"], `printf '2 1 0:2 / /etc/a\\040b rw shared:1 - %s x rw\n' `+stack.kinds+` >proc/self/mountinfo`)
		table, err := ReadMountTable(roots["n1"])
		if err != nil {
			t.Fatal(err)
		}
		manifests := drift.Manifests{}
		for node, root := range roots {
			spec.Root = root
			s := &Scanner{Spec: spec}
			s.Scan(t.Context(), table)
			manifests[node] = s.Manifest()
		}
		want := stack.implied
		if spec.Include != nil {
			want = stack.declared
		}
		switch got := drift.Compare(manifests); {
		case want == "" && len(got) == 0:
		case want == "", len(got) != 1, !strings.Contains(got[0].Text, want):
			t.Errorf("seed %d, %s: got %v, want %q", seed, stack.kinds, got, want)
		}
	}
}
