package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/client"
	"srr/internal/console/backend"
	"srr/internal/console/backend/backendtest"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

// neighbor is another cluster, with real certificates and one console.
type neighbor struct {
	*site
	pki *pkitest.PKI
}

func newNeighbor(t *testing.T, name string, snap api.Snapshot) neighbor {
	n := neighbor{newSite(t), pkitest.New(t, name)}
	dir := n.pki.Issue(ca.Node{Name: "n1", RouterID: apitest.N1, IPs: []netip.Addr{netip.MustParseAddr("127.0.0.1")}}, time.Hour)
	store, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: name, Node: "n1", RouterID: apitest.N1})
	if err != nil {
		t.Fatal(err)
	}
	n.fake.SetSnapshot(snap)
	o := n.back
	o.Identity = store
	n.begin(o)
	return n
}

func (n neighbor) address() string { return strings.TrimPrefix(n.url, "https://") }

// entry is an entry of the clusters file.
func (n neighbor) entry(name string, role identity.Role, consoles ...string) string {
	authority := privateFile(n.T, identity.EncodeCertificates(n.pki.CA.Certificate))
	user := privateFile(n.T, n.pki.PEM(n.pki.User("fleet", role)))
	return fmt.Sprintf("  %s:\n    consoles: [%s]\n    ca: %s\n    cert: %s\n", name, strings.Join(consoles, ", "), authority, user)
}

func privateFile(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// deadConsole returns an address of this test that closes each connection.
func deadConsole(t *testing.T) string {
	l, err := Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	return l.Addr().String()
}

// round reads each cluster once, and returns the rows by name.
func (f *fleet) round(ctx context.Context, list backend.ClusterList) map[string]clusterRow {
	for _, c := range f.due(list) {
		f.refresh(ctx, c)
	}
	rows, _ := f.rows(time.Now())
	byName := map[string]clusterRow{}
	for _, r := range rows {
		byName[r.Name] = r
	}
	return byName
}

// TestOtherClusters reads real consoles through srrd.
func TestOtherClusters(t *testing.T) {
	good, bad, dead := newNeighbor(t, "good", healthy(shopNow())), newNeighbor(t, "bad", shopNow()), deadConsole(t)
	o := newSite(t).back
	o.Clusters = privateFile(t, []byte("clusters:\n"+
		good.entry("good", identity.Viewer, dead, good.address())+
		bad.entry("bad", identity.Viewer, bad.address())+
		good.entry("gone", identity.Viewer, dead)+
		good.entry("mighty", identity.Operator, good.address())+
		good.entry("impostor", identity.Viewer, bad.address())))
	srrd := client.Over(backendtest.Connect(t, backend.New(o)))
	f := newFleet(srrd)
	rows := f.round(t.Context(), listClusters(t.Context(), srrd))
	for name, want := range map[string]struct {
		state clusterState
		fault string
	}{
		"good":     {clusterHealthy, ""},
		"bad":      {clusterCritical, ""},
		"gone":     {clusterUnknown, "no console answers at " + dead},
		"mighty":   {clusterUnknown, "has the role operator"},
		"impostor": {clusterUnknown, "does not belong to the cluster"},
	} {
		if got := rows[name]; got.State() != want.state || !strings.Contains(got.Fault, want.fault) {
			t.Errorf("%s is %s (%s), want %s (%s)", name, got.State().Word(), got.Fault, want.state.Word(), want.fault)
		}
	}
	if got := rows["good"].URL(); got != good.url+"/" {
		t.Errorf("the link leads to %s, not to the console that answers", got)
	}
	if _, err := f.open(t.Context(), "gone", good.address()); err == nil {
		t.Error("srrd connects to a console that the file does not list for the cluster")
	}
	later, _ := f.rows(time.Now().Add(fleetStale + time.Second))
	for _, r := range later {
		if r.State() != clusterUnknown {
			t.Errorf("%s is %s by an old answer", r.Name, r.State().Word())
		}
	}
	if err := os.WriteFile(o.Clusters, []byte("clusters: ["), 0o600); err != nil {
		t.Fatal(err)
	}
	if list := listClusters(t.Context(), srrd); list.Fault == "" || len(list.Clusters) != len(rows) {
		t.Errorf("with a damaged file: %+v", list)
	}
}

// answering returns a fleet whose consoles respond with texts, by address, and the list of one cluster with them.
func answering(texts map[string]string, consoles ...string) (*fleet, backend.ClusterList) {
	f := newFleet(nil)
	f.open = func(_ context.Context, _, address string) (io.ReadCloser, error) {
		if text, ok := texts[address]; ok {
			return io.NopCloser(strings.NewReader(text)), nil
		}
		return nil, errors.New("no answer")
	}
	return f, backend.ClusterList{Clusters: []backend.ListedCluster{{Name: "shop", Consoles: consoles}}}
}

func snapshotText(t testing.TB, s api.Snapshot) string {
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestClusterChangesState(t *testing.T) {
	isolated, unconfirmed := healthy(shopNow()), healthy(shopNow())
	isolated.Medium.State = api.MediumDown
	unconfirmed.Services[0].Served, unconfirmed.Services[0].Protected = nil, nil
	texts := map[string]string{"a:1": snapshotText(t, isolated), "b:1": snapshotText(t, healthy(shopNow()))}
	f, list := answering(texts, "a:1", "b:1")
	expect := func(when string, want clusterState) {
		t.Helper()
		if got := f.round(t.Context(), list)["shop"].State(); got != want {
			t.Errorf("%s: %s, want %s", when, got.Word(), want.Word())
		}
	}
	expect("the first node is isolated", clusterHealthy)
	texts["b:1"] = snapshotText(t, unconfirmed)
	expect("verdicts are missing", clusterUnconfirmed)
	delete(texts, "b:1")
	expect("only the isolated node answers", clusterCritical)
	delete(texts, "a:1")
	expect("no node answers", clusterUnknown)
}

func TestUnusableSnapshots(t *testing.T) {
	const head = `{"node":"n\"[1","nodes":[{}]`
	for text, want := range map[string]string{
		"":     "not a snapshot",
		"{}":   "not a snapshot",
		"null": "not a snapshot",
		head:   "not a snapshot",
		head + `,"x":` + strings.Repeat("[", 99) + strings.Repeat("]", 99) + "}": "not a snapshot",
		head + `,"services":[` + strings.Repeat("{},", maxElements) + "{}]}":     "entries",
		head + `,"services":[` + strings.Repeat("{},", maxSubjects) + "{}]}":     "services",
		head + strings.Repeat(" ", backend.MaxClusterSnapshot) + "}":             "8 MiB",
	} {
		f, list := answering(map[string]string{"a:1": text}, "a:1")
		if got := f.round(t.Context(), list)["shop"]; got.State() != clusterUnknown || !strings.Contains(got.Fault, want) {
			t.Errorf("%.50q: %s (%s), want %q", text, got.State().Word(), got.Fault, want)
		}
	}
}

// TestClustersPage: another cluster's text stays short text, and a cluster that is still being read is unknown.
func TestClustersPage(t *testing.T) {
	snap := healthy(shopNow())
	snap.Software = "<script>\x1b[2J"
	snap.Alarms = []api.Alarm{{Severity: api.Critical, Code: "new", Text: "<img src=x>" + strings.Repeat("x", 1<<20)}}
	s := newSite(t)
	f, list := answering(map[string]string{"a:1": snapshotText(t, snap)}, "a:1")
	s.server.fleet.open = f.open
	s.server.fleet.round(t.Context(), list)
	list.Clusters = append(list.Clusters, backend.ListedCluster{Name: "slow", Consoles: []string{"[::1]:1"}})
	s.server.fleet.due(list)
	got := s.get(s.as("viewer"), "/clusters")
	if got.status != http.StatusOK || len(got.body) > 20<<10 || strings.Contains(got.body, "<img src=x") || strings.Contains(got.body, "<script>") {
		t.Fatalf("%d: %.9000s", got.status, got.body)
	}
	for _, want := range []string{"&lt;img src=x&gt;", `\x1b`, "1 unknown", `href="https://a:1/"`, `href="https://[::1]:1/"`} {
		if !strings.Contains(got.body, want) {
			t.Errorf("the page lacks %q: %s", want, got.body)
		}
	}
}

// BenchmarkClusters renders the page with 256 other clusters, each with three consoles and a problem.
func BenchmarkClusters(b *testing.B) {
	f, list := answering(map[string]string{"n1:8443": snapshotText(b, shopNow())})
	list.Clusters = nil
	for i := range 256 {
		list.Clusters = append(list.Clusters, backend.ListedCluster{Name: fmt.Sprint("site-", i), Consoles: []string{"n1:8443", "n2:8443", "n3:8443"}})
	}
	f.round(b.Context(), list)
	s, v := &Server{fleet: f}, &visit{snap: shopNow()}
	for b.Loop() {
		pg, _ := s.clusters(v)
		if _, err := renderMain(pg, &v.snap); err != nil {
			b.Fatal(err)
		}
	}
}
