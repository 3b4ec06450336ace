package config

import (
	"regexp"
	"strings"
	"testing"
)

// TestChangesAreReadable: a reload shows values in the notation of the file, not as Go prints them, and without the
// arguments of commands.
func TestChangesAreReadable(t *testing.T) {
	inDir(t, `cluster: shop
node: {name: n1}
peers: {n1: 192.0.2.1, n2: 192.0.2.2}
services:
  web: {addresses: [192.0.2.80/24]}
  dns: {addresses: [192.0.2.53/24]}
  box: {addresses: [192.0.2.81/24]}
  ocf: {addresses: [192.0.2.82/24]}
`)
	old := mustLoad(t)
	write(t, "srr.yaml", `cluster: shop
node: {name: n1, router-id: 10.0.0.1, detach-for: 1h}
peers: {n1: 192.0.2.1, n2: 192.0.2.2, n3: 192.0.2.3}
medium: {}
quorum: {voters: [n1, n2, n3], lease: 1m}
join: {alone-after: 2m}
access: {viewers: ["email:a@b"]}
notify: [{command: [/bin/tell, secret]}]
fencing: [{node: n2, agent: /bin/fence, options-file: /o}]
services:
  web:
    addresses: [192.0.2.80/24@eth0]
    run: [/bin/web]
    check: {http: {url: "https://{address}/", body: ok, follow: true}}
    hooks: [{on: [master, backup], command: [/bin/true]}, {command: [/bin/hook, secret]}]
    weights: [{command: [/bin/probe, secret], weight: -5, interval: 1m}, {file: /w, weight: 2, reverse: true}]
    routes: [{to: default, via: 192.0.2.9}, {to: 10.0.0.0/8, dev: eth0}]
    publish: [/bin/publish]
    failback-delay: 1h
    on-medium-loss: {keep: 1m}
  dns:
    addresses: [192.0.2.53/24]
    check: {dns: {name: example.org, expect: [192.0.2.1, 192.0.2.2]}}
    dns-update: {name: www.example.org, server: 192.0.2.9, key-file: /k, addresses: [192.0.2.1], ttl: 5m}
    avoid: [web]
  box: {addresses: [192.0.2.81/24], container: {image: nginx, options: [--env, secret]}, check: {command: [/bin/true]}}
  ocf: {addresses: [192.0.2.82/24], ocf: "ocf:heartbeat:Dummy", parameters: {password: secret}}
`)
	next := mustLoad(t)
	live, blocked := Diff(old, next, Running{Inactive: func(string) bool { return true }})
	all := strings.ReplaceAll(lines(append(live, blocked...)), "|", "\n")
	for _, line := range regexp.MustCompile(`(?m)^.*([][{}\\]|\dh0m|\dm0s|invalid |<nil>|%!|secret).*$`).FindAllString(all, -1) {
		t.Error(line)
	}
	for _, want := range []string{
		`hooks "" → "/bin/true on master, backup; /bin/hook with arguments `,
		`, weight -5, interval 1m, timeout 3s, fall 1, rise 1; file /w, weight 2, reverse, interval 1s,`,
		`routes "" → "0.0.0.0/0 via 192.0.2.9; 10.0.0.0/8 dev eth0"`,
		`on-medium-loss "" → "keep 1m"`,
		`expect 192.0.2.1 expect 192.0.2.2`,
	} {
		if !strings.Contains(all, want) {
			t.Errorf("%s is not among:\n%s", want, all)
		}
	}
}
