package pacemaker

import (
	"fmt"
	"strings"
	"testing"
)

type mappings map[string]struct {
	cib
	want []string
}

func (m mappings) run(t *testing.T) {
	for name, test := range m {
		t.Run(name, func(t *testing.T) {
			expect(t, []Source{test.source(), example(t, "corosync.conf"), example(t, "drbd.xml")}, test.want...)
		})
	}
}

func with(dependent, other, score string) string {
	return fmt.Sprintf(`<rsc_colocation id="%s-%s" rsc=%[1]q with-rsc=%[2]q score=%q/>`, dependent, other, score)
}

// TestClones: what Pacemaker placed by a clone gets a check of that clone.
func TestClones(t *testing.T) {
	const (
		isActive = `command: [/usr/bin/env, systemctl, is-active, "--", %s.service] standby: true required: %t`
		fenced   = "stonith-enabled=true"
	)
	ip := address("ip=192.0.2.80", "cidr_netmask=24")
	unit := func(name string, inner ...string) string {
		return wrap("clone", name+"-clone", primitive(name, "systemd:"+name, inner...))
	}
	required := func(name string) string { return fmt.Sprintf(isActive, name, true) }
	preferred := func(name string) string { return fmt.Sprintf(isActive, name, false) }
	onProxy := with("ip", "proxy-clone", "INFINITY")
	afterCache := `<rsc_order id="o" first="cache-clone" then="proxy-clone"/>`
	nginx := func(parameters ...string) string {
		monitor := ops(`<op name="monitor" interval="3s" timeout="9s"/>`)
		return wrap("clone", "proxy-clone", primitive("Web", "ocf:heartbeat:nginx", params(parameters...), monitor))
	}
	ping := func(parameters ...string) string {
		return wrap("clone", "proxy-clone", primitive("ping", "ocf:pacemaker:ping", params(parameters...)))
	}
	mappings{
		"unit": {
			cib{resources: ip + unit("proxy"), constraints: onProxy},
			[]string{`addresses: ["192.0.2.80/24"] check: ` + required("proxy"), "systemctl enable --now proxy.service # on db1, db2", "!groups:"},
		},
		"strict": {cib{properties: fenced, resources: ip + unit("proxy"), constraints: onProxy}, []string{"exclusion: strict", required("proxy")}},
		"agent": {
			cib{resources: ip + nginx("configfile=/etc/n.conf"), constraints: onProxy},
			[]string{"OCF_RESOURCE_INSTANCE=Web", "OCF_RESKEY_configfile=/etc/n.conf", "/heartbeat/nginx, monitor] standby: true required: true interval: 3s timeout: 9s fall: 1"},
		},
		"password": {cib{resources: ip + nginx("secret="+password), constraints: onProxy}, []string{"as OCF_RESKEY_secret", "activate: manual", "[passwords/ip.yaml]"}},
		"init script": {
			cib{resources: ip + wrap("clone", "proxy-clone", primitive("proxy", "lsb:proxy")), constraints: onProxy},
			[]string{"command: [/etc/init.d/proxy, status] standby: true"},
		},
		"no address": {
			cib{resources: dummy("a") + unit("proxy"), constraints: with("a", "proxy-clone", "INFINITY")},
			[]string{"a-group: a, proxy-check", "proxy-check: group: a-group nodes: [db1, db2] check: " + required("proxy")},
		},
		"cloned group": {
			cib{resources: ip + wrap("clone", "proxy-clone", wrap("group", "g", primitive("cache", "systemd:cache"), primitive("proxy", "systemd:proxy"))), constraints: onProxy},
			[]string{required("cache"), required("proxy")},
		},
		"clone on a clone": {
			cib{resources: ip + unit("proxy") + unit("cache"), constraints: onProxy + with("proxy-clone", "cache-clone", "INFINITY") + `<rsc_location id="l" rsc="cache-clone" node="db1" score="-INFINITY"/>`},
			[]string{required("cache"), required("proxy"), "!nodes: [db1, db2]"},
		},
		"interleaved order": {
			cib{resources: ip + wrap("clone", "proxy-clone", primitive("proxy", "systemd:proxy"), meta("interleave=true")) + unit("cache"), constraints: onProxy + afterCache},
			[]string{required("cache")},
		},
		"order across nodes": {cib{resources: ip + unit("proxy") + unit("cache"), constraints: onProxy + afterCache}, []string{"!" + required("cache")}},
		"optional":           {cib{resources: ip + unit("proxy"), constraints: with("ip", "proxy-clone", "500")}, []string{preferred("proxy")}},
		"on-fail=standby":    {cib{resources: ip + unit("proxy", ops(`<op name="monitor" interval="5" on-fail="standby"/>`))}, []string{preferred("proxy")}},
		"unrelated":          {cib{resources: ip + unit("proxy")}, []string{"!check:", "systemctl enable --now proxy.service"}},
		"ping":               {cib{resources: ip + ping("host_list=192.0.2.254"), constraints: onProxy}, []string{"1 group imported", "!check:"}},
		"ping that fails":    {cib{resources: ip + ping("host_list=192.0.2.254", "failure_score=1"), constraints: onProxy}, []string{"by its failure_score", "!Files:"}},
	}.run(t)
}

// TestClonesThatFollow: a clone that is colocated with an address takes the address along when it fails.
func TestClonesThatFollow(t *testing.T) {
	ip := address("ip=192.0.2.80", "cidr_netmask=24")
	unit := func(name string, inner ...string) string {
		return wrap("clone", name+"-clone", append(inner, primitive(name, "systemd:"+name))...)
	}
	onAddress := with("proxy-clone", "ip", "INFINITY")
	const afterAddress = `<rsc_order id="o" first="ip" then="proxy-clone" kind="Optional"/>`
	mappings{
		"mandatory": {
			cib{resources: ip + unit("proxy"), constraints: onAddress + afterAddress},
			[]string{"proxy-group: ip, proxy", "0 refused", "unit: proxy.service", "depends-on: [ip]", "runs only with ip", "!enable --now proxy", "!standby: true"},
		},
		"both directions": {
			cib{resources: ip + unit("proxy"), constraints: with("ip", "proxy-clone", "INFINITY") + onAddress},
			[]string{"proxy-group: ip, proxy", "0 refused"},
		},
		"through another clone": {
			cib{resources: ip + unit("proxy") + unit("cache"), constraints: with("cache-clone", "proxy-clone", "INFINITY") + onAddress},
			[]string{"cache-group: ip, proxy, cache", "0 refused"},
		},
		"instances that differ": {cib{resources: ip + unit("proxy", meta("globally-unique=true")), constraints: onAddress}, []string{"(globally-unique)", "!Files:"}},
		"no instances":          {cib{resources: ip + unit("proxy", meta("clone-max=0")), constraints: onAddress}, []string{"(clone-max)", "!Files:"}},
		"optional": {
			cib{resources: ip + unit("proxy"), constraints: with("proxy-clone", "ip", "500")},
			[]string{"proxy.service] standby: true required: false", "enable --now proxy.service"},
		},
		"optional, without influence": {
			cib{resources: ip + unit("proxy", meta("critical=false")), constraints: with("proxy-clone", "ip", "500")},
			[]string{"has no effect on placement", "!check:"},
		},
	}.run(t)
}

// TestLostFailovers: a failure that moved a group under Pacemaker still does, or the group is refused.
func TestLostFailovers(t *testing.T) {
	health := wrap("clone", "h", primitive("smart", "ocf:pacemaker:HealthSMART"))
	monitors := ops(`<op name="monitor" interval="5"/><op name="monitor" interval="60" timeout="40">` + params("OCF_CHECK_LEVEL=10") + `</op>`)
	mappings{
		"optional colocation": {cib{resources: dummy("a") + dummy("b"), constraints: with("a", "b", "100")}, []string{"a follows a failover of b", "1 group imported, 1 refused"}},
		"outweighed by stickiness": {
			cib{resources: dummy("a", meta("resource-stickiness=100")) + dummy("b"), constraints: with("a", "b", "100")},
			[]string{"has no effect on placement", "2 groups imported"},
		},
		"node health":        {cib{properties: "node-health-strategy=migrate-on-red", resources: dummy("a") + health}, []string{"that smart reports as unhealthy", "!Files:"}},
		"unused node health": {cib{resources: dummy("a") + health}, []string{"1 group imported"}},
		"deeper monitor":     {cib{resources: dummy("a", monitors)}, []string{`OCF_CHECK_LEVEL: "10" check: {interval: 5s, timeout: 40s`}},
		"init script":        {cib{resources: primitive("a", "lsb:mysqld", ops(`<op name="monitor" interval="5"/>`))}, []string{"command: [/etc/init.d/mysqld, status] interval: 5s"}},
	}.run(t)
}

// TestReportFolds: the report begins with what changes behavior, and a file has the rest.
func TestReportFolds(t *testing.T) {
	input := cib{resources: dummy("Web.1", meta("allow-migrate=true"))}
	r, err := Import(t.Context(), Options{Sources: []Source{input.source(), example(t, "corosync.conf")}})
	if err != nil {
		t.Fatal(err)
	}
	report, files, _ := strings.Cut(flatten(t, r), "[services/")
	beginning, _, _ := strings.Cut(report, "Files:")
	if !strings.Contains(beginning, "no live migration") {
		t.Errorf("want the loss before the files:\n%s", report)
	}
	const minor = "Web.1 is called web-1"
	if strings.Contains(report, minor) {
		t.Errorf("want %q folded:\n%s", minor, report)
	}
	if !strings.Contains(files, minor) {
		t.Errorf("want %q in %s:\n%s", minor, notesFile, files)
	}
}
