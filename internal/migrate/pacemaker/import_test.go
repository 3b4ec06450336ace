package pacemaker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/migrate"
)

const password = "hunter2"

// pairs writes NAME=VALUE words as an attribute set.
func pairs(set string, words ...string) string {
	text := "<" + set + ">"
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		text += fmt.Sprintf(`<nvpair name="%s" value="%s"/>`, name, value)
	}
	return text + "</" + set + ">"
}

func params(words ...string) string { return pairs("instance_attributes", words...) }
func meta(words ...string) string   { return pairs("meta_attributes", words...) }
func ops(inner string) string       { return "<operations>" + inner + "</operations>" }

func wrap(name, id string, inner ...string) string {
	return fmt.Sprintf("<%s id=%q>%s</%[1]s>\n", name, id, strings.Join(inner, ""))
}

func primitive(id, agent string, inner ...string) string {
	parts := strings.Split(agent, ":")
	if len(parts) == 2 {
		return fmt.Sprintf("<primitive id=%q class=%q type=%q>%s</primitive>\n", id, parts[0], parts[1], strings.Join(inner, ""))
	}
	return fmt.Sprintf("<primitive id=%q class=%q provider=%q type=%q>%s</primitive>\n", id, parts[0], parts[1], parts[2], strings.Join(inner, ""))
}

func dummy(id string, inner ...string) string { return primitive(id, "ocf:heartbeat:Dummy", inner...) }

func address(words ...string) string {
	return primitive("ip", "ocf:heartbeat:IPaddr2", params(words...))
}

func filesystem(device string) string {
	return primitive("fs", "ocf:heartbeat:Filesystem", params("device="+device, "directory=/srv", "fstype=ext4"))
}

func set(attributes string, ids ...string) string {
	return "<resource_set " + attributes + `><resource_ref id="` + strings.Join(ids, `"/><resource_ref id="`) + `"/></resource_set>`
}

// cib has the nodes db1 and db2, and no fencing unless properties enables it.
type cib struct{ properties, resources, constraints, sections string }

func (c cib) source() Source {
	return Source{"cib.xml", fmt.Appendf(nil, `<cib><configuration><crm_config>%s</crm_config>
<nodes><node id="1" uname="db1"/><node id="2" uname="db2"/></nodes>
<resources>%s</resources><constraints>%s</constraints>%s</configuration></cib>`,
		pairs("cluster_property_set", append(strings.Fields(c.properties), "stonith-enabled=false")...), c.resources, c.constraints, c.sections)}
}

func example(t testing.TB, name string) Source {
	t.Helper()
	s, err := ReadSource(filepath.Join("testdata", "postgresql", name))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func replaced(s Source, old, replacement string) Source {
	return Source{s.Path, []byte(strings.ReplaceAll(string(s.Data), old, replacement))}
}

// flatten returns the files and the report, with each run of white space as one space. It fails if a password is anywhere
// but in the files for passwords.
func flatten(t testing.TB, r *Result) string {
	t.Helper()
	var all strings.Builder
	r.Report(&all, "out")
	if strings.Contains(all.String(), password) {
		t.Errorf("the report has a password:\n%s", &all)
	}
	for _, f := range r.Files {
		if dir := filepath.Dir(f.Name); strings.Contains(f.Text, password) && dir != "fence" && dir != "passwords" {
			t.Errorf("%s has a password", f.Name)
		}
		fmt.Fprintf(&all, "[%s]\n", f.Name)
		for line := range strings.Lines(f.Text) {
			if !strings.HasPrefix(strings.TrimSpace(line), "#") {
				all.WriteString(line)
			}
		}
	}
	return strings.Join(strings.Fields(all.String()), " ")
}

// expect checks for each text, or for its absence if it begins with !.
func expect(t *testing.T, sources []Source, want ...string) {
	t.Helper()
	r, err := Import(t.Context(), Options{Sources: sources})
	if err != nil {
		t.Fatal(err)
	}
	got := flatten(t, r)
	for _, text := range want {
		if absent, negated := strings.CutPrefix(text, "!"); strings.Contains(got, absent) == negated {
			t.Errorf("want %q in:\n%s", text, got)
		}
	}
}

func TestPostgreSQLOnDRBD(t *testing.T) {
	cib, corosync, drbd := example(t, "cib.xml"), example(t, "corosync.conf"), example(t, "drbd.xml")
	expect(t, []Source{drbd, cib, corosync}, "Cluster shop (db1, db2): 1 group imported, 0 refused",
		"db: per-node: db1: {preference: 110} db2: {preference: 100}", "failback-delay: never",
		"mirror: device: /dev/vdb metadata: /var/lib/srr/pgdata.meta mount: /var/lib/postgresql mount-options: noatime on-stop-failure: fence per-node: db2: {mirror: {device: /dev/vdc}}",
		`depends-on: [pgdata] exclusion: strict addresses: ["192.0.2.80/24"]`, `depends-on: [vip] exclusion: strict ocf: "ocf:heartbeat:pgsql"`,
		"check: {interval: 30s, timeout: 30s, fall: 1} timeouts: {start: 2m0s, stop: 1m0s}", "set quorum.stop-time to the real stop time",
		"[fence/db2] community=hunter2 ip=192.0.2.100 plug=2 [", "srrctl quorum set db1 db2 lun=", "srrctl mirror adopt pgdata", "srrctl mirror add pgdata db2 --wait", "!watchdog: required")
	expect(t, []Source{cib, corosync}, "0 groups imported, 1 refused", "DB, drbd-clone: the backing devices of drbd are not in the CIB", "!Files:")
	for want, changed := range map[string]Source{
		"dual-primary (allow-two-primaries)": replaced(drbd, `"protocol" value="C"`, `"allow-two-primaries" value="yes"`),
		"uses protocol A":                    replaced(drbd, `value="C"`, `value="A"`),
		"is stacked":                         replaced(drbd, "/dev/vdc", "/dev/drbd7"),
		"db2 has no backing device":          replaced(drbd, "/dev/vdc", "none"),
		`has no DRBD resource "r0"`:          replaced(drbd, `"r0"`, `"r1"`),
	} {
		expect(t, []Source{cib, corosync, changed}, want)
	}
	expect(t, []Source{replaced(cib, `"promoted-max" value="1"`, `"promoted-max" value="2"`), corosync, drbd}, "dual-primary DRBD", "!Files:")
}

// TestAdvice: the report says what an operator must do, also where the input is not that of the guide.
func TestAdvice(t *testing.T) {
	cib, corosync, drbd := example(t, "cib.xml"), example(t, "corosync.conf"), example(t, "drbd.xml")
	expect(t, []Source{cib, corosync, drbd}, "docs/pacemaker.md#migrating", "tolerance: 2s", "on all nodes at once", "!property stop-all-resources", "!stays down until")
	stopped := replaced(cib, "</cluster_property_set>", `<nvpair id="halt" name="stop-all-resources" value="true"/></cluster_property_set>`)
	expect(t, []Source{stopped, corosync, drbd}, "property stop-all-resources: every service gets activate: manual", "stays down until")
}

// TestExternalDRBDMetadata: without it, srrctl mirror adopt cannot tell an outdated replica.
func TestExternalDRBDMetadata(t *testing.T) {
	cib, corosync, drbd := example(t, "cib.xml"), example(t, "corosync.conf"), example(t, "drbd.xml")
	expect(t, []Source{cib, corosync, replaced(drbd, "<meta-disk>internal", `<meta-disk index="2">/dev/vdd`)},
		`pgdata.meta drbd-metadata: "/dev/vdd[2]" mount:`, "db2: {mirror: {device: /dev/vdc}}", "!--drbd-metadata")
	for host, disk := range map[string]string{"db1": "/dev/vdb", "db2": "/dev/vdc"} {
		one := replaced(drbd, disk+"</disk>", disk+"</disk><meta-disk>/dev/vdd</meta-disk>")
		expect(t, []Source{cib, corosync, one}, "pgdata.meta mount:", "drbd-metadata: /dev/vdd}}", host+": {mirror: {")
	}
}

func TestMapping(t *testing.T) {
	const refused = "!Files:"
	abc := dummy("a") + dummy("b") + dummy("c")
	together := `<rsc_colocation id="t" score="INFINITY">` + set("", "a", "b", "c") + `</rsc_colocation>`
	drbd := wrap("master", "ms", primitive("disk", "ocf:linbit:drbd", params("drbd_resource=r0")))
	onDRBD := `<rsc_colocation id="d" rsc="g" with-rsc="ms" with-rsc-role="Master" score="INFINITY"/><rsc_order id="o" first="ms" first-action="promote" then="g" then-action="start"/>`
	prefer := `<rsc_location id="l" rsc="a" node="db2" score="50"/>`
	rule := func(score, expression string) string {
		return `<rsc_location id="l" rsc="a"><rule score="` + score + `">` + expression + `</rule></rsc_location>`
	}
	ping := wrap("clone", "pings", primitive("ping", "ocf:pacemaker:ping", params("host_list=192.0.2.254")))
	pdu := func(id string) string {
		return primitive(id, "stonith:fence_apc", params("ip="+id, "password="+password, "pcmk_host_map=db1:1,2;db2:3"))
	}
	const fenced = "stonith-enabled=true"
	mappings{
		"group":           {cib{resources: wrap("group", "g", abc)}, []string{"b: group: g nodes: [db1, db2] depends-on: [a]", "c: group: g nodes: [db1, db2] depends-on: [b]", "!exclusion"}},
		"unordered group": {cib{resources: wrap("group", "g", abc, meta("ordered=false"))}, []string{"g: a, b, c", "!depends-on"}},
		"order sets": {
			cib{resources: abc, constraints: together + `<rsc_order id="o">` + set(`sequential="false"`, "b", "c") + set("", "a") + `</rsc_order>`},
			[]string{"a: group: c-group nodes: [db1, db2] depends-on: [b, c]", "!depends-on: [b]"},
		},
		"order of stops":       {cib{resources: abc, constraints: together + `<rsc_order id="o" first="a" first-action="stop" then="b"/>`}, []string{"a: group: c-group nodes: [db1, db2] depends-on: [b]"}},
		"stop before start":    {cib{resources: abc, constraints: together + `<rsc_order id="o" first="a" first-action="stop" then="b" then-action="start"/>`}, []string{"a, b, c: rsc_order o", refused}},
		"order cycle":          {cib{resources: wrap("group", "g", abc), constraints: `<rsc_order id="o" first="c" then="a"/>`}, []string{"form a cycle", refused}},
		"optional order cycle": {cib{resources: wrap("group", "g", abc), constraints: `<rsc_order id="o" first="c" then="a" kind="Optional"/>`}, []string{"would keep a from starting", "Files:"}},
		"order between groups": {cib{resources: abc, constraints: `<rsc_order id="o" first="a" then="b"/>`}, []string{"no order between groups", "!depends-on"}},
		"stopped member": {
			cib{resources: wrap("group", "g", dummy("a"), dummy("b", meta("target-role=Stopped")), dummy("c"))},
			[]string{"a: group: g nodes: [db1, db2] ocf", "depends-on: [a] critical: false activate: manual", "depends-on: [b] critical: false activate: manual"},
		},
		"not critical":        {cib{resources: wrap("group", "g", dummy("a"), dummy("b", meta("critical=false")))}, []string{"depends-on: [a] critical: false"}},
		"needed by critical":  {cib{resources: wrap("group", "g", dummy("a"), dummy("b", meta("critical=false")), dummy("c"))}, []string{"b is critical", "!critical: false"}},
		"anti-colocation":     {cib{resources: abc, constraints: `<rsc_colocation id="x" rsc="a" with-rsc="b" score="-INFINITY"/>`}, []string{"a must never run with b", "2 groups imported"}},
		"avoid":               {cib{resources: abc, constraints: `<rsc_colocation id="x" rsc="a" with-rsc="b" score="-5"/><rsc_colocation id="y" rsc="b" with-rsc="a" score="-5"/>`}, []string{"avoid: [b]", "b does not avoid a"}},
		"failback":            {cib{resources: dummy("a", meta("resource-stickiness=49")), constraints: prefer}, []string{"db1: {preference: 100} db2: {preference: 110}", "!failback-delay"}},
		"stickiness adds up":  {cib{resources: wrap("group", "g", dummy("a"), dummy("b"), meta("resource-stickiness=25")), constraints: prefer}, []string{"failback-delay: never"}},
		"opt-in":              {cib{properties: "symmetric-cluster=false", resources: dummy("a") + dummy("b"), constraints: prefer}, []string{"nodes: [db2]", "b: the location constraints leave no node"}},
		"left by a move":      {cib{resources: dummy("a"), constraints: `<rsc_location id="cli-ban-a-on-db1" rsc="a" node="db1" score="-INFINITY"/>`}, []string{"left by a move", "nodes: [db1, db2]"}},
		"pattern":             {cib{resources: abc, constraints: `<rsc_location id="l" rsc-pattern="!^[bc]" node="db1" score="-INFINITY"/>`}, []string{"a: nodes: [db2]", "b: nodes: [db1, db2]"}},
		"tag":                 {cib{resources: abc, constraints: `<rsc_location id="l" rsc="t" node="db1" score="-1"/>`, sections: `<tags><tag id="t"><obj_ref id="b"/></tag></tags>`}, []string{"b: nodes: [db2]", "becomes a ban"}},
		"static rule":         {cib{resources: dummy("a"), constraints: rule("-INFINITY", `<expression attribute="#uname" operation="ne" value="DB1"/>`)}, []string{"nodes: [db1]"}},
		"dynamic rule":        {cib{resources: dummy("a"), constraints: rule("-INFINITY", `<expression attribute="readable" operation="lt" value="1"/>`)}, []string{"set at run time", refused}},
		"time rule":           {cib{resources: dummy("a"), constraints: rule("5", `<date_expression operation="gt" start="2020-01-01"/>`)}, []string{"date_expression", refused}},
		"ping":                {cib{resources: dummy("a") + ping, constraints: rule("-INFINITY", `<expression attribute="pingd" operation="lt" value="1"/>`)}, []string{"192.0.2.254], weight: 1000", "keeps running"}},
		"inverted ping":       {cib{resources: dummy("a") + ping, constraints: rule("5", `<expression attribute="pingd" operation="lt" value="1"/>`)}, []string{"does not simply favor", refused}},
		"ticket":              {cib{resources: dummy("a"), constraints: `<rsc_ticket id="t" rsc="a" ticket="site"/>`}, []string{"rsc_ticket t", refused}},
		"unknown attribute":   {cib{resources: dummy("a"), constraints: `<rsc_location id="l" rsc="a" node="db1" score="1" novel="1"/>`}, []string{"attribute novel", refused}},
		"unknown element":     {cib{resources: wrap("group", "g", dummy("a"), dummy("b", "<novel/>"))}, []string{"g: the element novel", refused}},
		"unknown settings":    {cib{properties: "odd=1", resources: dummy("a", meta("novel=1")), sections: `<alerts><alert id="mail"/></alerts><more/>`}, []string{"property odd", "meta attribute novel", "alert mail", "section more"}},
		"unmanaged":           {cib{resources: dummy("a"), sections: "<rsc_defaults>" + meta("is-managed=false") + "</rsc_defaults>"}, []string{"not managed", refused}},
		"on-fail=block":       {cib{resources: dummy("a", ops(`<op name="monitor" interval="5" on-fail="block"/>`))}, []string{"forbids the restart", refused}},
		"failures":            {cib{resources: dummy("a", meta("migration-threshold=2", "failure-timeout=PT5M"))}, []string{"restarts: {max: 1} failure-timeout: 5m0s"}},
		"operation defaults":  {cib{resources: dummy("a", ops(`<op name="stop" timeout="5000ms"/>`)), sections: "<op_defaults>" + meta("timeout=4min") + "</op_defaults>"}, []string{"timeouts: {start: 4m0s, stop: 5s}"}},
		"two monitors":        {cib{resources: dummy("a", ops(`<op name="monitor" interval="60"/><op name="monitor" interval="5">`+params("OCF_CHECK_LEVEL=10")+`</op>`))}, []string{`OCF_CHECK_LEVEL: "10" check: {interval: 5s`, "further monitors of a"}},
		"template and id-ref": {cib{resources: `<template id="t" class="ocf" provider="heartbeat" type="Dummy">` + params("state=/one", "fake=kept") + `</template><primitive id="a" template="t"><instance_attributes id-ref="own"/></primitive>` + dummy("b", `<instance_attributes id="own"><nvpair name="state" value="/two"/></instance_attributes>`)}, []string{`a: nodes: [db1, db2] ocf: "ocf:heartbeat:Dummy" parameters: fake: kept state: /two`}},
		"dangling id-ref":     {cib{resources: dummy("a", `<meta_attributes id-ref="gone"/>`)}, []string{"id-ref gone names no", refused}},
		"names":               {cib{resources: dummy("Web.1") + dummy("web-1")}, []string{"Web.1 is called web-1", "web-1 is called web-1-2"}},
		"text stays text":     {cib{resources: dummy("a", params("fake=x&#10;run: [sh]", "state=0640"))}, []string{`fake: "x\nrun: [sh]" state: "0640"`}},
		"units":               {cib{resources: primitive("a", "systemd:cockpit.socket") + primitive("b", "lsb:mysqld")}, []string{"unit: cockpit.socket", "unit: mysqld.service"}},
		"host address":        {cib{resources: address("ip=192.0.2.80", "cidr_netmask=32", "nic=eth0")}, []string{`addresses: ["192.0.2.80@eth0"]`}},
		"dotted netmask":      {cib{resources: address("ip=192.0.2.80", "cidr_netmask=255.255.255.0", "nic=eth0", "iflabel=vip")}, []string{`"192.0.2.80/24@eth0:vip"`}},
		"no netmask":          {cib{resources: address("ip=192.0.2.80")}, []string{"stays an OCF agent", `ocf: "ocf:heartbeat:IPaddr2"`}},
		"invalid for srrd":    {cib{resources: wrap("group", "g", dummy("a"), address("ip=127.0.0.5", "cidr_netmask=8")) + dummy("b")}, []string{"g: srrd would not accept service/ip", "1 group imported"}},
		"passwords": {
			cib{resources: wrap("group", "g", dummy("a"), dummy("b", params("test_passwd="+password, "options=user=x,password="+password, "url=db://u:"+password+"@h", "password_file=/etc/p")))},
			[]string{"a: group: g nodes: [db1, db2] activate: manual", "parameters: password_file: /etc/p", "[passwords/b.yaml] options:", "test_passwd: hunter2"},
		},
		"cloned storage":        {cib{resources: dummy("a") + wrap("clone", "c", filesystem("/dev/sdb")), constraints: `<rsc_colocation id="x" rsc="a" with-rsc="c" score="INFINITY"/>`}, []string{"a: it runs with c", refused}},
		"promotable":            {cib{resources: wrap("clone", "c", primitive("db", "ocf:heartbeat:pgsql"), meta("promotable=true"))}, []string{"exclusion: strict", "promotable: true"}},
		"election":              {cib{resources: wrap("master", "c", primitive("db", "ocf:heartbeat:pgsqlms"))}, []string{"works only with Pacemaker", refused}},
		"bundle":                {cib{resources: wrap("bundle", "b", dummy("a"))}, []string{"bundle b", refused}},
		"shared disk":           {cib{resources: filesystem("/dev/sdb")}, []string{"exclusion: strict", "shared: true watchdog: required", "srrctl node add witness=ADDRESS"}},
		"mount after ip":        {cib{resources: drbd + wrap("group", "g", dummy("a"), filesystem("/dev/drbd/by-res/r0"), dummy("b")), constraints: onDRBD}, []string{"fs: group: g nodes: [db1, db2] depends-on: [a] exclusion: strict mirror:", "b: group: g nodes: [db1, db2] depends-on: [fs]"}},
		"raw DRBD device":       {cib{resources: drbd + wrap("group", "g", dummy("a", params("path=/dev/drbd0"))), constraints: onDRBD}, []string{"depends-on: [disk]", "path: /dev/srr/disk", "!mount:"}},
		"DRBD device in a file": {cib{resources: drbd + wrap("group", "g", primitive("m", "systemd:srv.mount")), constraints: onDRBD}, []string{"becomes the device /dev/srr/disk"}},
		"LVM on DRBD":           {cib{resources: drbd + wrap("group", "g", primitive("vg", "ocf:heartbeat:LVM-activate"), filesystem("/dev/vg/data")), constraints: onDRBD}, []string{"depends-on: [disk]", "change the filter in lvm.conf", "!watchdog"}},
		"start before DRBD": {
			cib{resources: drbd + dummy("a") + wrap("group", "g", dummy("b"), filesystem("/dev/drbd0")), constraints: onDRBD + `<rsc_colocation id="x" rsc="g" with-rsc="a" score="INFINITY"/><rsc_order id="y" first="a" then="ms"/>`},
			[]string{"b: group: g nodes: [db1, db2] depends-on: [a]", "fs: group: g nodes: [db1, db2] depends-on: [b]"},
		},
		"foreign DRBD":  {cib{resources: filesystem("/dev/drbd5")}, []string{"names a DRBD device", refused}},
		"mount by UUID": {cib{resources: drbd + wrap("group", "g", filesystem("UUID=1")), constraints: onDRBD}, []string{"by label or UUID", refused}},
		"fencing off":   {cib{resources: dummy("a") + pdu("p")}, []string{"fencing is disabled", "!settings.yaml", "!on-stop-failure"}},
		"alternatives":  {cib{properties: "fencing-enabled=true", resources: dummy("a") + pdu("p") + pdu("q")}, []string{"[fence/db1-2] ip=p password=hunter2 plug=2", "no alternative devices", "!ip=q", "on-stop-failure: fence"}},
		"fencing levels": {
			cib{properties: fenced, resources: dummy("a") + pdu("p") + pdu("q") + primitive("k", "stonith:fence_kdump"), sections: `<fencing-topology><fencing-level id="two" target="db2" index="2" devices="p,q"/><fencing-level id="one" target="db2" index="1" devices="k"/></fencing-topology>`},
			[]string{"[fence/db2] ip=p", "[fence/db2-2] ip=q", "fencing-level one:", "!fencing-level two:"},
		},
		"one BMC for two":  {cib{properties: fenced, resources: dummy("a") + primitive("b", "stonith:fence_ipmilan", params("ip=x", "pcmk_host_list=db1 db2"))}, []string{"does not say which node", "!settings.yaml"}},
		"one BMC in a map": {cib{properties: fenced, resources: dummy("a") + primitive("b", "stonith:fence_ipmilan", params("ip=x", "pcmk_host_map=db1:1;db2:2"))}, []string{"does not say which node", "!settings.yaml"}},
		"BMCs in a map": {
			cib{properties: fenced, resources: dummy("a") + primitive("b", "stonith:fence_ipmilan", params("pcmk_host_argument=ip", "pcmk_host_map=db1:bmc1;db2:bmc2"))},
			[]string{"[fence/db1] ip=bmc1 [fence/db2] ip=bmc2"},
		},
		"BMCs as plugs": {
			cib{properties: fenced, resources: dummy("a") + primitive("b", "stonith:fence_ipmilan", params("port_as_ip=1", "pcmk_host_map=db1:bmc1;db2:bmc2"))},
			[]string{"[fence/db2] port_as_ip=1 plug=bmc2"},
		},
		"space in a plug": {cib{properties: fenced, resources: dummy("a") + primitive("b", "stonith:fence_vmware_rest", params(`pcmk_host_map=db1:db\ 1;db2:db\ 2`))}, []string{"has a backslash", "!settings.yaml"}},
		"SBD":             {cib{properties: fenced, resources: dummy("a") + primitive("s", "stonith:fence_sbd", params("devices=/dev/sdx,/dev/sdy"))}, []string{"srrctl quorum set db1 db2 lun=/dev/sdx", "shared: true watchdog: required"}},
	}.run(t)
}

func TestWrite(t *testing.T) {
	dir := t.TempDir()
	write := func(c cib) error {
		r, err := Import(t.Context(), Options{Sources: []Source{c.source(), example(t, "corosync.conf")}})
		if err != nil {
			t.Fatal(err)
		}
		return r.Write(dir, true)
	}
	if err := write(cib{resources: dummy("a", params("password="+password))}); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, "passwords", "a.yaml")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if err := write(cib{resources: dummy("b")}); err == nil || !strings.Contains(err.Error(), "a.yaml is not part of this import") {
		t.Errorf("an earlier definition: %v", err)
	}
}

func FuzzImport(f *testing.F) {
	cib, corosync, drbd := example(f, "cib.xml"), example(f, "corosync.conf"), example(f, "drbd.xml")
	f.Add(cib.Data, corosync.Data, drbd.Data)
	f.Fuzz(func(t *testing.T, cib, corosync, drbd []byte) {
		r, err := Import(t.Context(), Options{Sources: []Source{{"cib", cib}, {"corosync", corosync}, {"drbd", drbd}}})
		if err != nil {
			return
		}
		var report strings.Builder
		r.Report(&report, "out")
		if text := strings.ReplaceAll(report.String(), "\n", ""); migrate.Printable(text) != text {
			t.Errorf("unprintable characters in %q", text)
		}
		seen := map[string]bool{}
		for _, file := range r.Files {
			if !filepath.IsLocal(file.Name) || seen[file.Name] {
				t.Errorf("the file name %q leaves the directory, or is used twice", file.Name)
			}
			seen[file.Name] = true
		}
	})
}
