package preflight

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/agent"
)

func TestCommand(t *testing.T) {
	unsafe := filepath.Join(t.TempDir(), "test")
	if err := os.WriteFile(unsafe, []byte("#!/bin/sh\n"), 0o700); err != nil || os.Chmod(unsafe, 0o777) != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		argv   []string
		active bool
		want   string
	}{
		{name: "passes", argv: []string{"/bin/sh", "-c", "echo warning >&2"}, want: "<nil>"},
		{name: "last line", argv: []string{"/bin/sh", "-c", "seq 100000; echo $SRR_SERVICE: bad directive >&2; exit 1"}, want: "web: bad directive"},
		{name: "silent", argv: []string{"/bin/false"}, want: "/bin/false: exit status 1"},
		{name: "no shell", argv: []string{"/bin/sh", "-c", `echo "$0"; exit 1`, "$(id); *"}, want: "$(id); *"},
		{name: "unsafe path", argv: []string{unsafe}, want: "writ"},
		{name: "active node", argv: []string{"/bin/false"}, active: true, want: "<nil>"},
		{name: "on the group's storage", argv: []string{"/bin/false", "--data=/srv/data"}, want: "<nil>"},
		{name: "next to the storage", argv: []string{"/bin/false", "/srv/data2"}, want: "exit status 1"},
	} {
		cmd := &Command{
			Service: "web", Argv: c.argv, Env: []string{"SRR_SERVICE=web", "PATH=/usr/bin:/bin"},
			Standby: func(context.Context) (bool, error) { return !c.active, nil },
		}
		if got := fmt.Sprint(cmd.Need().Except(agent.Mounts{"/srv/data"})(t.Context(), nil)[0]); !strings.Contains(got, c.want) || len(got) > 300 {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
