package nbd

import (
	"os"
	"path/filepath"
	"testing"
)

const kernelLabel = "system_u:system_r:kernel_t:s0"

func labelerIn(t *testing.T) socketLabeler {
	dir := t.TempDir()
	l := socketLabeler{label: filepath.Join(dir, "kernel"), setting: filepath.Join(dir, "sockcreate")}
	if err := os.WriteFile(l.label, []byte(kernelLabel), 0o600); err != nil {
		t.Fatal(err)
	}
	return l
}

func TestLabelAppliesOnlyDuringTheCreation(t *testing.T) {
	l := labelerIn(t)
	var during []byte
	l.run(func() { during, _ = os.ReadFile(l.setting) })
	if string(during) != kernelLabel {
		t.Errorf("the sockets get the label %q, want %q", during, kernelLabel)
	}
	if after, _ := os.ReadFile(l.setting); string(after) != "\n" {
		t.Errorf("the setting is %q afterwards, want an empty line, which restores the default", after)
	}
}

func TestSocketsAreCreatedWithoutTheLabel(t *testing.T) {
	l := labelerIn(t)
	for name, labeler := range map[string]socketLabeler{
		"no SELinux": {label: l.label + ".missing", setting: l.setting},
		"a refusal":  {label: l.label, setting: t.TempDir()},
	} {
		calls := 0
		labeler.run(func() { calls++ })
		if calls != 1 {
			t.Errorf("%s: the sockets are created %d times, want once", name, calls)
		}
	}
}
