package config

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
)

// keyBase is the file in which TestEveryKeyIsReloaded changes the keys. The name web stands for * in a path.
const keyBase = head + `groups: {web: {}}
services: {web: {addresses: [10.1.0.1]}, db: {addresses: [10.1.0.2], group: web}}
`

const (
	withPeers  = "peers: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}\n"
	withVoters = withPeers + "quorum: {voters: [n1, n2, n3]}\n"
)

func withWeb(keys string) string { return "services: {web: {" + keys + "}}\n" }

// keyContexts are merged into keyBase, so that a key is valid. The longest matching path applies.
var keyContexts = map[string]string{
	"console":                      `console: {listen: "10.0.0.1:8443"}`,
	"quorum":                       withVoters,
	"shared":                       withPeers,
	"peers":                        withPeers,
	"medium.detection":             withPeers,
	"node.heartbeat":               withPeers + "medium: null\nrouting: {frr: {protocol: bgp}}",
	"routing.check":                "routing: {mode: connected}",
	"fencing[]":                    withVoters + "fencing: [{node: n2, agent: fence_a, options-file: /o}]",
	"notify[]":                     "notify: [{command: [/c]}]",
	"notify[].webhook":             `notify: [{webhook: {url: "https://h/"}}]`,
	"notify[].mail":                `notify: [{mail: {server: "h:587", from: a@example.org, to: [b@example.org], user: u, password-file: /p}}]`,
	"services.*.announce-every":    withWeb("addresses: [192.0.2.80/24]"),
	"services.*.creates-interface": withWeb("addresses: [192.0.2.80/24@a]"),
	"services.*.routes[]":          withWeb("routes: [{to: default, via: 192.0.2.9}]"),
	"services.*.depends-on":        withWeb("group: web"),
	"services.*.critical":          withWeb("group: web"),
	"services.*.weights[]":         withWeb("weights: [{command: [/c], weight: 1}]"),
	"services.*.weights[].file":    withWeb("weights: [{weight: 1}]"),
	"services.*.container":         withWeb("container: {image: i}"),
	"services.*.parameters":        withWeb(`ocf: "ocf:test:A"`),
	"services.*.instance":          withWeb(`ocf: "ocf:test:A"`),
	"services.*.promotable":        withWeb(`ocf: "ocf:test:A", exclusion: convergent`),
	"services.*.mirror":            withVoters + withWeb("mirror: {device: /d, mount: /m}"),
	"services.*.mirror.socket":     withVoters + withWeb("mirror: {device: /d}"),
	"services.*.pid-file":          withWeb("exec: /e"),
	"services.*.primitives":        withWeb("exec: /e"),
	"services.*.publish-every":     withWeb("publish: [/p]"),
	"services.*.dns-update":        withWeb("dns-update: {name: www.example.org, server: 192.0.2.53, key-file: /k, addresses: [192.0.2.1]}"),
	"services.*.hooks[]":           withWeb("hooks: [{command: [/c]}]"),
	"services.*.check":             withWeb("check: {command: [/c]}"),
	"services.*.check.tcp":         "",
	"services.*.check.icmp":        "",
	"services.*.check.http":        withWeb(`check: {http: {url: "https://{address}/"}}`),
	"services.*.check.dns":         withWeb("check: {dns: {name: example.org}}"),
	"services.*.check.primitive":   withWeb("exec: /e"),
	"services.*.fencing":           withVoters + withWeb("exclusion: strict"),
	"services.*.on-stop-failure":   withVoters + withWeb("exclusion: strict"),
	"services.*.exclusion":         withVoters,
}

// keyValues are two values for each key whose type and tags suggest none.
var keyValues = map[string]string{
	"peers":                           "[{n1: 10.0.0.1, n2: 10.0.0.2}, {n1: 10.0.0.1, n2: 10.0.0.3}]",
	"node.router-id":                  "[10.0.0.1, 10.0.0.2]",
	"node.resync-rate":                "[10MiB/s, 20MiB/s]",
	"medium.ospf-api":                 `["127.0.0.1:1", "127.0.0.1:2"]`,
	"access.viewers":                  `[[], ["email:a@example.org"]]`,
	"access.operators":                `[[], ["email:a@example.org"]]`,
	"access.administrators":           `[[], ["email:a@example.org"]]`,
	"console.listen":                  `["10.0.0.1:1", "10.0.0.1:2"]`,
	"console.clusters":                "[/a, /b]",
	"notify[].webhook.url":            `["https://h/a", "https://h/b"]`,
	"notify[].mail.server":            `["a:587", "b:587"]`,
	"notify[].mail.from":              "[a@example.org, b@example.org]",
	"notify[].mail.to":                "[[a@example.org], [b@example.org]]",
	"quorum.voters":                   "[[n1, n2, n3], {n1: 10.0.0.1, n2: 10.0.0.2, w: 10.0.0.9}]",
	"fencing[].node":                  "[n2, n3]",
	"groups.*.per-node":               "[{}, {n1: {preference: 1}}]",
	"services.*.group":                "[null, web]",
	"services.*.addresses":            "[[10.1.0.1], [10.1.0.9]]",
	"services.*.routes[].to":          "[default, 198.51.100.0/24]",
	"services.*.routes[].via":         "[192.0.2.1, 192.0.2.2]",
	"services.*.routes[].src":         "[192.0.2.1, 192.0.2.2]",
	"services.*.depends-on":           "[[], [db]]",
	"services.*.avoid":                "[[], [db]]",
	"services.*.failback-delay":       "[1m, never]",
	"services.*.unit":                 "[a.service, b.service]",
	"services.*.container.options":    "[[], [--init]]",
	"services.*.ocf":                  `["ocf:test:A", "ocf:test:B"]`,
	"services.*.parameters":           "[{a: 1}, {a: 2}]",
	"services.*.mirror.verify-every":  "[1h, 2h]",
	"services.*.primitives":           "[[start, stop], [start, stop, reload]]",
	"services.*.dns-update.name":      "[a.example.org, b.example.org]",
	"services.*.dns-update.key-file":  "[/a, /b]",
	"services.*.dns-update.addresses": "[[192.0.2.1], [192.0.2.2]]",
	"services.*.dns-update.zone":      "[org, example.org]",
	"services.*.check.tcp":            "[80, 81]",
	"services.*.check.http.url":       `["http://{address}/a", "http://{address}/b"]`,
	"services.*.check.http.status":    "[200, 204]",
	"services.*.check.dns.expect":     "[[192.0.2.1], [192.0.2.2]]",
	"services.*.check.dns.server":     "[192.0.2.1, 192.0.2.2]",
	"services.*.check.icmp":           "[192.0.2.1, 192.0.2.2]",
	"services.*.scope.area":           "[1, 2]",
	"services.*.nodes":                "[[n1], [n2]]",
	"services.*.per-node":             "[{}, {n1: {preference: 1}}]",
}

// refusedKeys have no valid value.
var refusedKeys = []string{"services.*.scope.link"}

// TestEveryKeyIsReloaded changes each key of the file while its service is active. A reload must report the change,
// and apply or block it as the key's class says. If a new key makes the file invalid, add it to the tables above.
func TestEveryKeyIsReloaded(t *testing.T) {
	freshDir(t)
	active := Running{Inactive: func(string) bool { return false }}
	reasons := map[ReloadClass]Reason{ReloadLive: Unblocked, ReloadInactive: ServiceActive, ReloadRestart: NeedsRestart}
	walkKeys(reflect.TypeFor[File](), "", func(path string, f reflect.StructField) {
		if slices.Contains(refusedKeys, path) {
			return
		}
		t.Run(path, func(t *testing.T) {
			values := twoValues(t, path, f)
			old, next := loadWithKey(t, path, values[0]), loadWithKey(t, path, values[1])
			plan := PlanReload(old, next, active)
			if len(plan.Live)+len(plan.Blocked) == 0 {
				t.Fatalf("a reload ignores the change from %v to %v", values[0], values[1])
			}
			reason := Unblocked
			if len(plan.Blocked) > 0 {
				reason = plan.Blocked[0].Reason
			}
			if class := ReloadRule(path); reason != reasons[class] {
				t.Errorf("its class is %s, but live is %q, and blocked %q", class, lines(plan.Live), lines(plan.Blocked))
			}
			if plan.Now == nil {
				return
			}
			if _, blocked := Diff(old, plan.Now, active); len(blocked) > 0 {
				t.Errorf("blocked, but applied: %s", lines(blocked))
			}
		})
	})
}

// walkKeys visits the keys of a section and of its subsections.
func walkKeys(section reflect.Type, prefix string, visit func(path string, f reflect.StructField)) {
	for _, f := range fieldsOf(section) {
		path, element := prefix+keyOf(f), elementOf(f.Type)
		switch {
		case element.Kind() != reflect.Struct || len(fieldsOf(element)) == 0:
			visit(path, f)
		case f.Type.Kind() == reflect.Map:
			walkKeys(element, path+".*.", visit)
		case f.Type.Kind() == reflect.Slice:
			walkKeys(element, path+"[].", visit)
		default:
			walkKeys(element, path+".", visit)
		}
	}
}

func twoValues(t *testing.T, path string, f reflect.StructField) []any {
	words := strings.Split(f.Tag.Get("oneof"), "|")
	isList := f.Type.Kind() == reflect.Slice
	switch {
	case keyValues[path] != "":
		return parseYAML[[]any](t, keyValues[path])
	case len(words) > 1 && isList:
		return []any{words[:1], words[:2]}
	case len(words) > 1:
		return []any{words[0], words[1]}
	case isList:
		return []any{[]string{"/a"}, []string{"/b"}}
	case f.Type == reflect.TypeFor[time.Duration]():
		return durationsWithin(f.Tag.Get("max"))
	case f.Type.Kind() == reflect.Bool:
		return []any{false, true}
	case f.Type.Kind() == reflect.Int:
		high := min(boundOf(f.Tag.Get("max"), f.Type), 200)
		return []any{high - 1, high}
	case f.Tag.Get("is") == "path":
		return []any{"/a", "/b"}
	}
	return []any{"a", "b"}
}

func durationsWithin(limit string) []any {
	high := min(time.Duration(boundOf(limit, reflect.TypeFor[time.Duration]())), time.Hour)
	return []any{DurationText(high / 2), DurationText(high)}
}

// loadWithKey loads keyBase with the context and a value of a key; nil omits the key.
func loadWithKey(t *testing.T, path string, value any) *Config {
	t.Helper()
	file := parseYAML[map[string]any](t, keyBase)
	for at := path; at != ""; at = at[:max(strings.LastIndex(at, "."), 0)] {
		if context, found := keyContexts[at]; found {
			merge(file, parseYAML[map[string]any](t, context))
			break
		}
	}
	setKey(file, strings.ReplaceAll(path, "*", "web"), value)
	text, err := yaml.MarshalWithOptions(file, yaml.JSON())
	if err != nil {
		t.Fatal(err)
	}
	write(t, "srr.yaml", string(text))
	return mustLoad(t)
}

func parseYAML[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func merge(into, from map[string]any) {
	for key, value := range from {
		a, isSection := into[key].(map[string]any)
		if b, ok := value.(map[string]any); ok && isSection {
			merge(a, b)
		} else {
			setKey(into, key, value)
		}
	}
}

func setKey(section map[string]any, path string, value any) {
	key, rest, nested := strings.Cut(path, ".")
	key, isList := strings.CutSuffix(key, "[]")
	switch {
	case isList:
		setKey(section[key].([]any)[0].(map[string]any), rest, value)
	case nested:
		if section[key] == nil {
			section[key] = map[string]any{}
		}
		setKey(section[key].(map[string]any), rest, value)
	case value == nil:
		delete(section, key)
	default:
		section[key] = value
	}
}

func TestSettings(t *testing.T) {
	freshDir(t)
	c := loadWithKey(t, "services.*.dns-update.name", "WWW.example.org.")
	want := []Setting{{"dns-update", "DNS record", "www.example.org at 192.0.2.53:53; [192.0.2.1] while this node is active"}}
	if got := c.Service("web").Settings; !slices.Equal(got, want) {
		t.Errorf("web: %q", got)
	}
	if got := c.Service("db").Settings; got != nil {
		t.Errorf("db: %q", got)
	}
}
