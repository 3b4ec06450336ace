package keepalived

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// commands maps the text after the keyword to the arguments that keepalived makes of it.
var commands = map[string][]string{
	`/bin/p a b`:                         nil,
	`"/bin/p 'a \\z"`:                    {"a z"},
	`"/bin/p  a   b"`:                    {"a", "b"},
	`'/bin/p "a b"'`:                     {"a b"},
	`"/bin/p 'a b'c \"d e\""`:            {"a bc", "d e"},
	`"/bin/p a\ b a\\ b"`:                {"a", "b", "a b"},
	`"/bin/p 'a\\'b'"`:                   {"a'b"},
	`"/bin/p \\x41\\101\\x141 a\\0b"`:    {"AAA", "a"},
	`"/bin/p '' a\\nb \\xff"`:            {"", "a\nb", "\xff"},
	`"/bin/p $HOME $(id) * ; | > #"`:     {"$HOME", "$(id)", "*", ";", "|", ">", "#"},
	`"/bin/p 'a: b' ], &x *y !z null 1"`: {"a: b", "],", "&x", "*y", "!z", "null", "1"},
	`"/bin/p \\\\n \\\" größe --- ~"`:    {`\n`, `"`, "größe", "---", "~"},
}

func TestCommandsKeepTheirWords(t *testing.T) {
	program := filepath.Join(t.TempDir(), "p")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nfor a; do printf '%s\\0' \"$a\"; done\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for text, want := range commands {
		text = strings.Replace(text, "/bin/p", program, 1)
		r, err := Import(memory{"a": "vrrp_script s {\nscript " + text + "\n}\n" + vip("track_script { s }", "notify_master "+strings.TrimSuffix(text, " a b"))}, options("a"+twoPeers))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		dir, configs := load(t, r)
		script := filepath.Join(dir, "a", "scripts", "web")
		for _, argv := range [][]string{configs[0].Services[0].Check.Command, configs[0].Services[0].Hooks[0].Command} {
			argv[0] = strings.Replace(argv[0], "/etc/srr/scripts/web", script, 1)
			out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).Output()
			if got := strings.Split(string(out), "\x00"); err != nil || !slices.Equal(got[:len(got)-1], want) {
				t.Errorf("%s by %q: %q, %v, want %q", text, argv, got, err, want)
			}
		}
	}
}

func TestScriptResults(t *testing.T) {
	const probes = "vrrp_script up { script true }\nvrrp_script down { script false }\n"
	for _, c := range []struct {
		lines, primitive string
		ok               bool
	}{
		{"track_script {\nup\ndown\n}", "check", false},
		{"track_script {\nup\ndown weight 0 reverse\n}", "check", true},
		{"track_script { up weight 0 reverse }", "check", false},
	} {
		r, err := Import(memory{"a": probes + vip(c.lines)}, options("a"+twoPeers))
		if err != nil {
			t.Fatal(err)
		}
		dir, _ := load(t, r)
		if err := exec.CommandContext(t.Context(), filepath.Join(dir, "a", "scripts", "web"), c.primitive).Run(); (err == nil) != c.ok {
			t.Errorf("%q: %v", c.lines, err)
		}
	}
}

func TestPasswordsOfCommands(t *testing.T) {
	for line, want := range map[string]bool{
		"mysql -u root -pX -e status": true, "/bin/c --password X": true, "env PGPASSWORD=X psql": true,
		"curl http://u:X@localhost/": true, "curl -su u:X localhost": true, "redis-cli -a X ping": true,
		"curl -H Authorization: Bearer X": true,
		"mysqladmin -P3306 ping":          false, "curl -sf http://localhost:80/": false,
		"/bin/c --password-file /etc/p": false, "systemctl is-active passenger": false,
	} {
		if holdsPassword(strings.Fields(line)) != want {
			t.Errorf("%s: want %t", line, want)
		}
	}
}
