package crm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/medium"
)

// TestTools: the ways in which Debian's agents call them, one after the other on n1.
func TestTools(t *testing.T) {
	n2 := Attributes{Life: 7}
	c := Join("db", Attributes{Life: 3}, Node{Name: "n1", Online: true}, []agent.Peer{
		{Node: "n2", Online: true, Holds: true, Attributes: n2.Encode()}, {Node: "n3"},
	})
	t.Setenv(File, filepath.Join(t.TempDir(), "crm.json"))
	if err := c.Write(os.Getenv(File)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line, want string
		code       int
	}{
		{"crm_attribute -l forever -N n3 -n status -G -q", "", exitNoSuch},
		{"crm_attribute -l forever -N n3 -n status -v STREAMING|SYNC", "", 0},
		{"crm_attribute -l forever -N n3 -n status -G -q", "STREAMING|SYNC\n", 0},
		{"crm_attribute -l reboot -N n3 -n status -v x", "", 0},
		{"crm_attribute -l reboot -N n3 -n status -G -q", "", exitNoSuch}, // it is not online
		{"crm_attribute -p -v -INFINITY", "", 0},
		{"crm_master -l reboot -G -Q", "-INFINITY\n", 0},
		{"attrd_updater -n master-db -Q", `name="master-db" host="n1" value="-INFINITY"` + "\n", 0},
		{"crm_master -D", "", 0},
		{"crm_attribute -N n1 -l reboot -n master-db -G -d 0", "scope=reboot  name=master-db value=0\n", 0},
		{"crm_attribute --type crm_config --name INFO -s replication -v n2", "", 0},
		{"crm_attribute --name INFO --query --quiet", "n2\n", 0},
		{"crm_attribute -l reboot -n a -v $(reboot)", "", exitUsage},
		{"crm_attribute --pattern x", "", exitUsage},
		{"crm_node -n", "n1\n", 0},
		{"crm_mon -1 --output-as=xml", `<node name="n3" id="n3" online="false"`, 0},
		{"crm_mon -1 --output-as=xml", `role="Promoted" active="true" orphaned="false"`, 0},
		{"crm_resource -B", "", exitUnimplemented},
	} {
		var out, errs strings.Builder
		code, is := Main(strings.Fields(c.line), &out, &errs)
		if !is || code != c.code || !strings.Contains(out.String(), c.want) || c.want == "" && out.Len() > 0 || (code != 0) != (errs.Len() > 0) {
			t.Errorf("%s: %d %q %q, want %d %q", c.line, code, &out, &errs, c.code, c.want)
		}
	}
}

// TestLaterWriteWins: even if the writer's clock is behind, and in any order of delivery.
func TestLaterWriteWins(t *testing.T) {
	now, key := time.Now(), Attribute{Node: "n3", Name: "status"}
	write := func(as *Attributes, value string, at time.Time) agent.Peer {
		a := key
		a.Value = value
		if err := as.set(a, at); err != nil {
			t.Fatal(err)
		}
		return agent.Peer{Node: value, Attributes: as.Encode()}
	}
	var as Attributes
	first, second := write(&as, "first", now), write(&as, "second", now.Add(-time.Hour))
	for _, peers := range [][]agent.Peer{{first, second}, {second, first}} {
		if c := Join("db", Attributes{}, Node{Name: "n1"}, peers); c.Attributes.get(key) != "second" || c.node("n3").Name == "" {
			t.Errorf("%+v", c)
		}
	}
}

// TestHighestVersion: a record must not make a node write attributes that it cannot read again.
func TestHighestVersion(t *testing.T) {
	odd := Attributes{All: []Attribute{{Name: "a", Value: "1", Version: maxVersion}}}
	as := Join("db", Attributes{}, Node{Name: "n1"}, []agent.Peer{{Node: "n2", Attributes: odd.Encode()}}).Attributes
	for _, name := range []string{"a", "b"} {
		if err := as.set(Attribute{Name: name, Value: "2"}, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Decode(as.Encode()); err != nil {
		t.Error(err)
	}
}

// TestRoom: the attributes that pgsql writes for five nodes fit into a record.
func TestRoom(t *testing.T) {
	now := time.Now()
	as := Attributes{Life: now.UnixMilli()}
	for n := range 5 {
		life := now.Add(-time.Duration(n*7919) * 1237 * time.Second).UnixMilli()
		for k, name := range []string{"pgsql-data-status", "pgsql-status", "master-pgsql", "pgsql-xlog-loc", "pgsql-master-baseline"} {
			a := Attribute{Node: fmt.Sprint("database-", n), Name: name, Life: life * int64(min(k, 1))}
			a.Value = []string{"STREAMING|POTENTIAL", "HS:potential", "-INFINITY", fmt.Sprintf("%016X", life>>8), ""}[k]
			a.Version = life + int64(k*7877*(n+1))
			as.merge(a)
		}
	}
	if size := len(as.Encode()); size > medium.MaxAttributes {
		t.Errorf("%d bytes", size)
	}
}

// FuzzDecode: no shell metacharacter from a record reaches an agent.
func FuzzDecode(f *testing.F) {
	for _, value := range []string{"1000", "`reboot`"} {
		f.Add((&Attributes{Life: 1, All: []Attribute{{Node: "n1", Name: "a", Value: value, Version: 1}}}).Encode())
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := Join("db", Attributes{}, Node{Name: "n1"}, []agent.Peer{{Node: text, Online: true, Attributes: text}})
		if all := c.Table() + strings.Join(c.Names(func(Node) bool { return true }), " "); strings.ContainsAny(all, "`$;&<>\"'\\") {
			t.Errorf("%q", all)
		}
	})
}
