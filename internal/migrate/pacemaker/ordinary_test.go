package pacemaker

import "testing"

// TestOrdinaryFiles: what the common tools and guides produce is imported.
func TestOrdinaryFiles(t *testing.T) {
	drbd := wrap("master", "ms", primitive("disk", "ocf:linbit:drbd", params("drbd_resource=r0")))
	const onDRBD = `<rsc_colocation id="d" rsc="g" with-rsc="ms" with-rsc-role="Master" score="INFINITY"/>`
	mappings{
		"instance": {cib{resources: dummy("iscsiLUN1") + dummy("b")}, []string{"instance: iscsiLUN1", "!instance: b"}},
		"depth":    {cib{resources: dummy("a", ops(`<op name="monitor" interval="5">`+params("depth=0")+`</op>`))}, []string{"1 group imported, 0 refused"}},
		"volume group drbdvg": {
			cib{resources: drbd + wrap("group", "g", primitive("vg", "ocf:heartbeat:LVM-activate"), filesystem("/dev/drbdvg/data")), constraints: onDRBD},
			[]string{"device: /dev/drbdvg/data"},
		},
		"auto-promote":        {cib{resources: filesystem("/dev/drbd/by-res/r0/0")}, []string{"mirror: device: /dev/vdb", "mount: /srv", "mirror adopt fs", "!controls it"}},
		"auto-promote of raw": {cib{resources: dummy("a", params("path=/dev/drbd0"))}, []string{"depends-on: [r0]", "path: /dev/srr/r0"}},
		"auto-promote twice":  {cib{resources: dummy("a", params("path=/dev/drbd0")) + filesystem("/dev/drbd0")}, []string{"1 group imported, 1 refused"}},
		"agent elsewhere":     {cib{resources: drbd + filesystem("/dev/drbd0")}, []string{"fs: the parameter device of fs names a DRBD device"}},
		"no then-action": {
			cib{resources: drbd + wrap("group", "g", filesystem("/dev/drbd0")), constraints: onDRBD + `<rsc_order id="o" first="ms" first-action="promote" then="g"/>`},
			[]string{`lacks then-action="start"`, "1 group imported"},
		},
		"refused with its DRBD": {cib{resources: drbd + wrap("group", "g", dummy("a", "<novel/>")), constraints: onDRBD}, []string{"1 refused", "!controls it"}},
	}.run(t)
	corosync, resources := example(t, "corosync.conf"), example(t, "drbd.xml")
	expect(t, []Source{example(t, "cib.xml"), corosync, replaced(resources, "/dev/vdc", "/dev/drbdpool/r0")}, "device: /dev/drbdpool/r0")
	manual := replaced(resources, `"protocol" value="C"`, `"auto-promote" value="no"`)
	expect(t, []Source{cib{resources: filesystem("/dev/drbd0")}.source(), corosync, manual}, "names a DRBD device", "!Files:")
}

func TestPasswordsInOptions(t *testing.T) {
	for text, want := range map[string]bool{
		"-e DB_PASS=x": true, "-e API_KEY=y": true, "-u root -pSECRET": true,
		"-u 1000 -p8080:80": false, "-e SSL_KEY=/etc/key.pem": false, "--bypass=1": false,
	} {
		if got := (value{name: "options", text: text}).secret(); got != want {
			t.Errorf("%q holds a password: %t, want %t", text, got, want)
		}
	}
}

// TestSteps: no step erases a disk, or runs text of the input.
func TestSteps(t *testing.T) {
	const fenced = "stonith-enabled=true"
	sbd := func(inner ...string) string {
		return primitive("s", "stonith:fence_sbd", append(inner, params("devices=/dev/sdb"))...)
	}
	mappings{
		"SBD":               {cib{properties: fenced, resources: dummy("a") + sbd()}, []string{"lun=/dev/sdb", "!dd if="}},
		"stopped SBD":       {cib{properties: fenced, resources: dummy("a") + sbd(meta("target-role=Stopped"))}, []string{"!lun=/dev/sdb"}},
		"SBD's disk in use": {cib{properties: fenced, resources: filesystem("/dev/sdb1") + sbd()}, []string{"!lun=/dev/sdb"}},
	}.run(t)
	device := replaced(example(t, "corosync.conf"), "two_node: 1", "device {\nnet {\nhost: fe80::1%$(id)\n}\n}")
	expect(t, []Source{example(t, "cib.xml"), device, example(t, "drbd.xml")}, "witness='fe80::1%$(id)'")
}
