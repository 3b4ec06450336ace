package main

import (
	"os"
	"strings"
	"testing"

	"srr/internal/config"
)

func TestImport(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "vrrp_instance web {\n interface eth0\n virtual_ipaddress { 192.0.2.80/24 }\n}\n"
	if err := os.WriteFile("keepalived.conf", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	const line = "import n1=keepalived.conf n2=keepalived.conf"
	const peers = " --peers n1=192.0.2.1,n2=192.0.2.2"
	for _, step := range []struct{ line, want string }{
		{"import", "give one file for each node"},
		{line, "add --peers n1=ADDRESS,n2=ADDRESS"},
		{line + peers, "srrd init --yes --shared" + peers + "\n"},
		{line + peers, "srr-import/n1/srr.yaml exists, so nothing was written"},
		{line + peers + " --force --cluster shop", "srr-import/n2/conf.d/imported.yaml\n"},
	} {
		var out strings.Builder
		root := command()
		root.SetArgs(strings.Fields(step.line))
		root.SetOut(&out)
		if err := root.Execute(); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), step.want) {
			t.Errorf("%s: want %q in:\n%s", step.line, step.want, &out)
		}
	}
	if c, err := config.Load(t.Context(), "srr-import/n2/srr.yaml", config.Source{}); err != nil || c.Cluster != "shop" || c.Name != "n2" || len(c.Services) != 1 {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestImportPacemaker(t *testing.T) {
	const files = "../../internal/migrate/pacemaker/testdata/postgresql/"
	dir := t.TempDir()
	run := func(names ...string) (string, error) {
		var out strings.Builder
		args := []string{"import", "--output", dir}
		for _, name := range names {
			args = append(args, files+name)
		}
		root := command()
		root.SetArgs(args)
		root.SetOut(&out)
		err := root.Execute()
		return out.String(), err
	}
	if out, err := run("cib.xml", "corosync.conf"); err == nil || !strings.Contains(out, "Refused:") {
		t.Errorf("without DRBD's configuration: %v\n%s", err, out)
	}
	if out, err := run("corosync.conf", "drbd.xml", "cib.xml"); err != nil || !strings.Contains(out, dir+"/services/db.yaml") {
		t.Errorf("%v\n%s", err, out)
	}
	if _, err := os.Stat(dir + "/fence/db1"); err != nil {
		t.Error(err)
	}
}
