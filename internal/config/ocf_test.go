package config

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/agent/ocf"
	"srr/internal/config/sketch"
	"srr/internal/service"
)

const ocfAgent = `#!/bin/sh
echo '<resource-agent><parameters>
<parameter name="device" required="1"><shortdesc>Block device</shortdesc></parameter>
<parameter name="port"><content type="integer"/></parameter>
<parameter name="password"/><parameter name="force"/>
</parameters><actions>
<action name="start" timeout="90s"/><action name="stop" timeout="40s"/><action name="monitor" timeout="25s" interval="15s"/>
</actions></resource-agent>'
`

// installOCF gives the host the agents thing and Filesystem.
func installOCF(t *testing.T) {
	t.Helper()
	freshDir(t)
	usual := ocf.Root
	t.Cleanup(func() { ocf.Root = usual })
	ocf.Root = t.TempDir()
	dir := ocf.Root + "/resource.d/heartbeat/"
	if err := errors.Join(os.Chmod(ocf.Root+"/..", 0o755), os.MkdirAll(dir, 0o755),
		os.WriteFile(dir+"thing", []byte(ocfAgent), 0o755), os.WriteFile(dir+"Filesystem", []byte(ocfAgent), 0o755)); err != nil {
		t.Fatal(err)
	}
}

// loadOCF loads the section services, which begins in line 3.
func loadOCF(t *testing.T, services string) (*Config, error) {
	t.Helper()
	if err := os.WriteFile("srr.yaml", []byte("cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\n"+services), 0o644); err != nil {
		t.Fatal(err)
	}
	return Load(t.Context(), "srr.yaml", Source{Prober: prober(func(ctx context.Context, s kinds.Spec) error { return s.Validate(ctx) })})
}

// webWith is a service whose keys begin in line 5.
func webWith(keys ...string) string {
	return "services:\n  web:\n    " + strings.Join(keys, "\n    ") + "\n"
}

const thing = "ocf: ocf:heartbeat:thing"

func TestOCFMistakes(t *testing.T) {
	installOCF(t)
	for _, c := range []struct{ services, want string }{
		{webWith(thing, "parameters: {device: x, pasword: hidden}"), `:6:29: ocf:heartbeat:thing has no parameter "pasword"; did you mean "password"?`},
		{webWith(thing, "parameters: {device: x, zebra: hidden}"), `it knows device, port, password, force`},
		{webWith(thing), `:5:10: ocf:heartbeat:thing requires the parameter "device"; add parameters: {device: …} ("Block device")`},
		{webWith(thing, "parameters:", "  device: x", "  port: hidden"), `:8:7: ocf:heartbeat:thing does not accept this value for "port"; write a whole number`},
		{webWith("ocf: ocf:heartbeat:nginx"), "/resource.d/heartbeat/nginx; install the package resource-agents"},
		{webWith("ocf: ocf:heartbeat:filesystem", "exclusion: convergent"), `did you mean "Filesystem"?`},
		{webWith("ocf: nginx"), `:5:10: "nginx" is not the name of an OCF agent; write ocf:heartbeat:nginx`},
		{webWith("ocf: ocf:..:thing"), "is not the name of an OCF agent"},
		{webWith("ocf: systemd:nginx"), "write unit: nginx.service"},
		{webWith(thing + " password=hidden"), "write parameters: {name: value}"},
		{webWith("ocf: ocf:heartbeat:Filesystem", "parameters: {device: x}"), "add exclusion: strict, or exclusion: convergent"},
		{webWith("exec: /bin/true", "parameters: {password: hidden}"), "only ocf has parameters; remove the key"},
		{webWith("exec: /bin/true", "instance: Web"), "only ocf agents have an instance name"},
		{webWith(thing, "instance: ../web"), "is not the name of an instance"},
		{webWith(thing, "parameters: password=hidden"), "want a mapping"},
		{webWith(thing, "parameters: {password=hidden}"), "not a parameter name"},
		{webWith(thing, "parameters: {password: [hidden]}"), "put quotes around it"},
		{webWith(thing, "params: {password: hidden}"), `unknown key "params"`},
	} {
		_, err := loadOCF(t, c.services)
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "hidden") {
			t.Errorf("%s%s\nwant %s, and no password", c.services, got, c.want)
		}
	}
}

func mustLoadOCF(t *testing.T, services string) *Config {
	t.Helper()
	c, err := loadOCF(t, services)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestOCFInstance: nodes whose agents get different names do not run the same service.
func TestOCFInstance(t *testing.T) {
	installOCF(t)
	plain := mustLoadOCF(t, webWith(thing, "parameters: {device: x}")).Service("web")
	named := mustLoadOCF(t, webWith(thing, "parameters: {device: x}", "instance: Web.1")).Service("web")
	if plain.Digest == named.Digest {
		t.Error("the digests are equal, want the instance's name in them")
	}
}

func TestOCFSharedInstance(t *testing.T) {
	installOCF(t)
	for instance, want := range map[string]bool{"web": true, "Web": false} {
		c := mustLoadOCF(t, webWith(thing, "parameters: {device: x}")+"  other: {"+`ocf: "ocf:heartbeat:thing", parameters: {device: y}, instance: `+instance+"}\n")
		if got := strings.Contains(fmt.Sprint(c.Warnings), "same agent and instance name"); got != want {
			t.Errorf("instance %s: %v, want a warning to be %v", instance, c.Warnings, want)
		}
	}
}

func TestOCFTimes(t *testing.T) {
	installOCF(t)
	for keys, want := range map[string]string{
		"":                                  "1m30s 40s 3m0s, primitive every 15s within 25s",
		"timeouts: {start: 10m}":            "10m0s 40s 20m0s, primitive every 15s within 25s",
		"timeouts: {stop: 5s, restart: 1m}": "1m30s 5s 1m0s, primitive every 15s within 25s",
		"check: {interval: 10s}":            "1m30s 40s 3m0s, primitive every 10s within 25s",
		"check: {tcp: \"127.0.0.1:80\"}":    "1m30s 40s 3m0s, tcp every 10s within 3s",
	} {
		s := mustLoadOCF(t, webWith(thing, "parameters: {device: x}", keys)).Services[0]
		got := fmt.Sprintf("%v %v %v, %s every %v within %v",
			s.Timeout[service.Start], s.Timeout[service.Stop], s.Timeout[service.Restart], s.Check.Kind, s.CheckInterval, s.Check.Timeout)
		if got != want || s.Primitives[service.Reload] {
			t.Errorf("%s: %s, reload %t; want %s", keys, got, s.Primitives[service.Reload], want)
		}
	}
}

// TestOCFAdviceIsNoEdit: the daemon looks for unapplied edits without host checks, and must find none in the same file.
func TestOCFAdviceIsNoEdit(t *testing.T) {
	installOCF(t)
	running := mustLoadOCF(t, webWith(thing, "parameters: {device: x}"))
	again, err := Load(t.Context(), "srr.yaml", Source{})
	if err != nil {
		t.Fatal(err)
	}
	if live, blocked := Diff(running, again, Running{Inactive: func(string) bool { return false }}); len(live)+len(blocked) > 0 {
		t.Errorf("changes: %v, %v", live, blocked)
	}
}

// TestOCFDigest: the digest depends on the parameters, not on the agent's metadata.
func TestOCFDigest(t *testing.T) {
	installOCF(t)
	old := mustLoadOCF(t, webWith(thing, "parameters: {device: x, password: hidden1}"))
	next := mustLoadOCF(t, webWith(thing, "parameters: {device: x, password: hidden2}"))
	blind, err := Load(t.Context(), "srr.yaml", Source{})
	if err != nil || blind.Services[0].Digest != next.Services[0].Digest || old.Services[0].Digest == next.Services[0].Digest {
		t.Errorf("digests: %v", err)
	}
	_, blocked := Diff(old, next, Running{Inactive: func(string) bool { return false }})
	if got := fmt.Sprint(blocked, next.Services[0].Agent.Short()); len(blocked) != 1 || strings.Contains(got, "hidden") {
		t.Error(got)
	}
}

func TestOCFValuesAsWritten(t *testing.T) {
	installOCF(t)
	form := sketch.Service{Name: "web", Agent: "ocf", Command: `ocf:heartbeat:thing device=1.10 port=0640 force=true password='a: b=#'`}
	want := ocf.Parameters{"device": "1.10", "port": "0640", "force": "true", "password": "a: b=#"}
	for _, services := range []string{webWith(thing, `parameters: {device: 1.10, port: 0640, force: true, password: "a: b=#"}`), form.Text()} {
		if s := mustLoadOCF(t, services).Services[0]; !maps.Equal(s.Agent.Parameters, want) || s.Check.Timeout != 25*time.Second {
			t.Errorf("%s: %v", services, s.Agent.Parameters)
		}
	}
}
