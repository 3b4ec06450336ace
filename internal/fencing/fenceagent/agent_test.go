package fenceagent

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	ExecIPMITool()
	os.Exit(m.Run())
}

func write(t *testing.T, path, text string, mode os.FileMode) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// device returns a device whose agent is a shell script.
func device(t *testing.T, name, script, options string) Device {
	t.Helper()
	dir := t.TempDir()
	return Device{write(t, filepath.Join(dir, name), "#!/bin/sh\n"+script, 0o700), write(t, filepath.Join(dir, "options"), options, 0o600)}
}

func load(t *testing.T, d Device) *Agent {
	t.Helper()
	a, err := d.Load(Run)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestStatus(t *testing.T) {
	for script, want := range map[string]Power{
		"exit 0":                     On,
		"echo 'Status: OFF'; exit 2": Off,
		"echo 'Status: OFF'; exit 1": "",
		"echo 'Status: OFF'":         On,
		"if then":                    "", // a syntax error is exit code 2
		"kill -9 $$":                 "",
	} {
		got, err := load(t, device(t, "agent", script, "ip=192.0.2.1")).Status(t.Context())
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, %v; want %q", script, got, err, want)
		}
	}
}

func TestOptionsAreOnStdin(t *testing.T) {
	d := device(t, "agent", `{ echo "$#"; cat; } >"$0.got"`, "# BMC\nplug=3\r\n\npassword=a=b c\n")
	if err := load(t, d).Switch(t.Context(), Off); err != nil {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(d.Agent + ".got"); string(got) != "0\npassword=a=b c\nplug=3\naction=off\n" {
		t.Errorf("the agent got %q", got)
	}
}

func TestBadOptions(t *testing.T) {
	for options, want := range map[string]string{
		"ip=a\naction=reboot":          "line 2: action is not allowed",
		"Option=reboot":                "line 1: option is not allowed",
		"method=cycle":                 "never reboots",
		"missing-as-off=1":             "no proof",
		"ip=a\raction=reboot":          "control character",
		"hunter2":                      "write NAME=VALUE",
		"password = hunter2":           "write NAME=VALUE",
		"ip=a\nip=b":                   "set twice",
		"# nothing":                    "has no options",
		"password_script=/bin/hunter2": "command line of ipmitool",
		strings.Repeat("#", 20_000):    "larger than",
	} {
		err := device(t, "fence_ipmilan", "", options).CheckOptions()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.30q: %v, want %q and no value", options, err, want)
		}
	}
	d := device(t, "agent", "", "ip=a")
	if err := os.Chmod(d.OptionsFile, 0o640); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Load(Run); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("a file that the group can read: %v", err)
	}
}

func TestErrorsHaveNoSecrets(t *testing.T) {
	for _, script := range []string{
		"cat; echo login with hunter2 failed; exit 1",
		"head -c 65531 /dev/zero; echo hunter2; head -c 1000000 /dev/zero; exit 1", // the limit cuts the password
	} {
		err := load(t, device(t, "agent", script, "password=\"hunter2\"\npasword=hunter3")).Switch(t.Context(), Off)
		if err == nil || strings.Contains(err.Error(), "hunt") || len(err.Error()) > 2*maxExcerpt {
			t.Errorf("%s: %v", script, err)
		}
	}
}

func TestProcessGroupIsKilled(t *testing.T) {
	d := device(t, "agent", `sleep 600 & echo $! >"$0.tmp"; mv "$0.tmp" "$0.pid"; wait`, "ip=a")
	ctx, cancel := context.WithCancel(t.Context())
	var pid []byte
	go func() {
		defer cancel()
		for len(pid) == 0 && ctx.Err() == nil {
			time.Sleep(5 * time.Millisecond)
			pid, _ = os.ReadFile(d.Agent + ".pid")
		}
	}()
	if err := load(t, d).Switch(ctx, Off); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		if command, _ := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/cmdline"); len(command) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the child of the agent still runs")
		}
	}
}

func TestDigest(t *testing.T) {
	digest := func(agent, options string) [32]byte { return load(t, device(t, agent, "", options)).Digest() }
	base := digest("a", "ip=1\nplug=2\npassword=x")
	if digest("a", "# new\npassword=y\nplug=2\nip=1") != base {
		t.Error("the password or the layout changes the digest")
	}
	if digest("a", "ip=1\nplug=3\npassword=x") == base || digest("b", "ip=1\nplug=2\npassword=x") == base {
		t.Error("another plug or agent has the same digest")
	}
}

// TestIPMIToolGetsNoPasswordArgument runs the real fence_ipmilan, with a script in place of ipmitool.
func TestIPMIToolGetsNoPasswordArgument(t *testing.T) {
	tool := device(t, "ipmitool", `echo "$* / $IPMITOOL_PASSWORD" >"$0.got"; echo Chassis Power is off`, "")
	write(t, tool.OptionsFile, "ip=127.0.0.1\nusername=u\npassword=hunter2\nipmitool_path="+tool.Agent, 0o600)
	if power, err := load(t, Device{"fence_ipmilan", tool.OptionsFile}).Status(t.Context()); power != Off {
		t.Fatal(power, err)
	}
	got, _ := os.ReadFile(tool.Agent + ".got")
	if arguments, env, _ := strings.Cut(string(got), " / "); strings.Contains(arguments, "hunter2") || !strings.HasSuffix(arguments, " -E") || env != "hunter2\n" {
		t.Errorf("ipmitool got %q", got)
	}
}

// TestFailureHasNoPythonWarnings: they would crowd the cause out of the message.
func TestFailureHasNoPythonWarnings(t *testing.T) {
	d := device(t, "fence_x", `exec python3 -c 'import sys, warnings; warnings.warn("old", DeprecationWarning); sys.exit("no route")'`, "plug=1")
	if _, err := load(t, d).Status(t.Context()); err == nil || !strings.Contains(err.Error(), "no route") || strings.Contains(err.Error(), "Deprecation") {
		t.Error(err)
	}
}

// TestIPMIToolDiesWithAgent: the agent is killed when srrd dies, and then nothing kills its process group.
func TestIPMIToolDiesWithAgent(t *testing.T) {
	tool := device(t, "ipmitool", `kill -9 $PPID; sleep 2; echo survived`, "")
	agent := exec.CommandContext(t.Context(), "sh", "-c", `"$0"; :`, os.Args[0])
	agent.Env = append(os.Environ(), ipmitoolVariable+"="+tool.Agent)
	if out, err := agent.Output(); err == nil || len(out) > 0 {
		t.Errorf("%q, %v", out, err)
	}
}
