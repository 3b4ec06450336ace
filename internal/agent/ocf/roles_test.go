package ocf

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/agenttest"
	"srr/internal/agent/ocf/crm"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// TestMain makes the test binary act as the crm tools, as srrd does.
func TestMain(m *testing.M) {
	if code, is := crm.Main(os.Args, os.Stdout, os.Stderr); is {
		syscall.Exit(code) // With the race detector os.Exit sleeps for a second, and an agent does not inherit GORACE.
	}
	os.Exit(m.Run())
}

// replicated is an agent whose promoted instance gives the other one its score.
const replicated = `
if [ $1 = meta-data ]; then
	echo '<resource-agent><actions><action name="promote"/><action name="notify"/></actions></resource-agent>'; exit
fi
me=$(crm_node -n); state=$HA_RSCTMP/$me; role=$(cat $state 2>/dev/null)
n=OCF_RESKEY_CRM_meta_notify
case $1 in
notify) op=$(printenv ${n}_operation); echo $(printenv ${n}_type) $op $(printenv ${n}_${op}_uname);;
start|stop|promote|demote) echo $1;;
esac >>$state.told
case $1 in
start) echo 0 >$state; crm_master -v -INFINITY; [ $me = n2 ] || crm_master -v 10;;
stop) rm -f $state;;
promote) echo 8 >$state;;
demote) touch $state.demoted; [ -e $state.stubborn ] || echo 0 >$state;;
notify) [ ! -e $state.slow ] || sleep 60;;
monitor) [ "$role" != 8 ] || crm_attribute -l reboot -N n2 -n master-db -v $(cat $state.gives 2>/dev/null || echo 5); exit ${role:-7};;
esac`

// member is a node of a cluster with instant delivery.
type member struct {
	*Promotable
	t     *testing.T
	all   map[string]*member
	is    agent.Peer
	deaf  bool
	state string
}

func (m *member) Peers(string) (self string, peers []agent.Peer, heard bool) {
	for _, other := range m.all {
		if other != m {
			peers = append(peers, other.is)
		}
	}
	return m.is.Node, peers, !m.deaf
}

func (m *member) Share(_, attributes string) error {
	m.is.Attributes = attributes
	return nil
}

// newPair has both instances running unpromoted.
func newPair(t *testing.T) (n1, n2 *member) {
	install(t, replicated)
	_, err := Describe(t.Context(), testName)
	must(t, err)
	all := map[string]*member{}
	for _, name := range []string{"n1", "n2"} {
		m := &member{t: t, all: all, is: agent.Peer{Node: name, Online: true, Ready: true}, state: filepath.Join(StateDir, name)}
		a, err := New(&process.Host{RunDir: t.TempDir()}, "service", Options{Name: testName, Instance: "db"}) // the score is master-db
		must(t, err)
		m.Promotable, all[name] = NewPromotable(a, m, t.TempDir()), m
		m.says(service.Activate, service.OK, "")
	}
	return all["n1"], all["n2"]
}

func (m *member) says(p service.Primitive, outcome service.Outcome, text string) service.Result {
	m.t.Helper()
	res := m.Call(m.t.Context(), agenttest.Request(p))
	if res.Outcome != outcome || !strings.Contains(res.Text, text) {
		m.t.Fatalf("%s of %s: %+v, want %s with %q", p, m.is.Node, res, outcome, text)
	}
	return res
}

func (m *member) promote() {
	m.t.Helper()
	m.says(service.Start, service.OK, "")
	m.is.Holds, m.is.Ready = true, false
	m.says(service.Check, service.OK, "")
}

// TestScores: a node is eligible by its score, which another node may have written, and loses that with
// a restart of its instance.
func TestScores(t *testing.T) {
	n1, n2 := newPair(t)
	n1.deaf = true
	n1.says(service.Check, service.Declined, "other nodes is not known yet")
	n1.deaf = false
	n1.says(service.Check, service.OK, "")
	n2.says(service.Check, service.Declined, "score is -INFINITY")
	n1.promote()
	n2.says(service.Check, service.OK, "")

	must(t, os.Remove(n2.state))
	n2.says(service.Check, service.Failure, "OCF_NOT_RUNNING")
	n2.says(service.Activate, service.OK, "")
	n2.says(service.Check, service.Declined, "score is -INFINITY")

	n1.says(service.Check, service.OK, "")
	n1.says(service.Stop, service.OK, "")
	n1.is.Holds, n1.is.Ready = false, true
	n2.says(service.Check, service.Declined, "is 5, that of n1 is 10")
}

// told compares the actions since the last call, without monitor.
func (m *member) told(want string) {
	m.t.Helper()
	b, _ := os.ReadFile(m.state + ".told")
	if got := strings.ReplaceAll(strings.TrimSpace(string(b)), "\n", ", "); got != want {
		m.t.Errorf("%s: %q, want %q", m.is.Node, got, want)
	}
	must(m.t, os.WriteFile(m.state+".told", nil, 0o600))
}

func (m *member) demote() {
	m.t.Helper()
	m.says(service.Stop, service.OK, "")
	m.is.Holds, m.is.Ready = false, true
}

// TestNotificationOrder: a move, a move back before the former primary was checked, and a failover.
func TestNotificationOrder(t *testing.T) {
	n1, n2 := newPair(t)
	n1.promote()
	n1.told("start, post start n1, post start n2, pre promote n1, promote, post promote n1")
	n2.says(service.Check, service.OK, "")
	n2.Promotable = NewPromotable(n2.Agent, n2, n2.crm.stateDir) // a new srrd repeats nothing
	n2.says(service.Check, service.OK, "")
	n2.told("start, post start n2, post promote n1")

	n1.demote()
	n1.told("pre demote n1, demote, post demote n1")
	n2.promote()
	n2.told("post demote n1, pre promote n2, promote, post promote n2")

	n2.demote()
	n1.promote()
	n1.told("post promote n2, post demote n2, pre promote n1, promote, post promote n1")
	n2.says(service.Check, service.OK, "")
	n2.told("pre demote n2, demote, post demote n2, post promote n1")

	n1.is.Online = false
	n2.says(service.Check, service.OK, "")
	n2.told("")
	n2.promote()
	n2.demote()
	n2.says(service.Deactivate, service.OK, "")
	n2.told("post demote n1, post stop n1, pre promote n2, promote, post promote n2, pre demote n2, demote, post demote n2, pre stop n2, stop")
}

// TestUnfinishedPostDemote: a replica that has not applied its backlog in time is not promoted.
func TestUnfinishedPostDemote(t *testing.T) {
	n1, n2 := newPair(t)
	n1.promote()
	n2.says(service.Check, service.OK, "")
	n1.demote()
	must(t, os.WriteFile(n2.state+".slow", nil, 0o600))
	req := agenttest.Request(service.Start)
	req.Timeout = 500 * time.Millisecond
	if res := n2.Call(t.Context(), req); res.Outcome != service.Declined || n2.promoted() {
		t.Errorf("%+v", res)
	}
	must(t, os.Remove(n2.state+".slow"))
	must(t, os.Remove(n2.state+".told"))
	n2.promote()
	n2.told("post demote n1, pre promote n2, promote, post promote n2")
}

// TestFallenBehind: the primary continues alone after the replica's last check, and dies. The replica is not promoted,
// and the following stop leaves it running.
func TestFallenBehind(t *testing.T) {
	n1, n2 := newPair(t)
	n1.promote()
	n2.says(service.Check, service.OK, "")
	must(t, os.WriteFile(n1.state+".gives", []byte("-INFINITY"), 0o600))
	n1.says(service.Check, service.OK, "")
	n1.is.Online = false
	n2.says(service.Start, service.Declined, "score is -INFINITY")
	res := n2.says(service.Stop, service.OK, "")
	if _, err := os.Stat(n2.state + ".demoted"); !res.Verified || err == nil {
		t.Errorf("%+v, or it was demoted", res)
	}
}

// TestDemote: a stop is verified when monitor agrees, and an instance that stays promoted is stopped.
func TestDemote(t *testing.T) {
	n1, _ := newPair(t)
	for _, stubborn := range []bool{false, true} {
		n1.promote()
		if found, err := n1.Probe(t.Context()); err != nil || !found.Running {
			t.Errorf("while promoted: %+v %v", found, err)
		}
		if stubborn {
			must(t, os.WriteFile(n1.state+".stubborn", nil, 0o600))
		}
		res := n1.says(service.Stop, service.OK, "")
		found, err := n1.Probe(t.Context())
		if _, gone := os.Stat(n1.state); !res.Verified || err != nil || found.Running || (gone != nil) != stubborn {
			t.Errorf("stubborn %v: %+v, then %+v %v, and its instance: %v", stubborn, res, found, err, gone)
		}
	}
}

// TestWrongRole: a check expects the requested role.
func TestWrongRole(t *testing.T) {
	n1, _ := newPair(t)
	must(t, os.WriteFile(n1.state, []byte("8"), 0o600))
	n1.says(service.Check, service.Failure, "OCF_RUNNING_PROMOTED")
	n1.says(service.Activate, service.OK, "")
	n1.promote()
	must(t, os.WriteFile(n1.state, []byte("0"), 0o600))
	n1.says(service.Check, service.Failure, "OCF_SUCCESS")
}

// TestStartThatDoesNotWork: activate fails, which raises an alarm, if monitor does not find the started instance.
func TestStartThatDoesNotWork(t *testing.T) {
	_, n2 := newPair(t)
	must(t, os.Remove(n2.state))
	must(t, os.Symlink("/nowhere/state", n2.state))
	n2.says(service.Activate, service.Failure, "monitor says OCF_NOT_RUNNING")
}
