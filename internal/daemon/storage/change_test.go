package storage

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/config"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// TestNodesWith: a mirror gets a replica on each node that has the service, and starts on the first one.
func TestNodesWith(t *testing.T) {
	s := apitest.Shop()
	for first, want := range map[string][]string{"n1": {"n1", "n2"}, "n2": {"n2", "n1"}} {
		if got := nodesWith(&s, "disk", first); !slices.Equal(got, want) {
			t.Errorf("created on %s: %v, want %v", first, got, want)
		}
	}
	s.Nodes = []api.Node{{Name: "n2", State: api.NodeUp}, {Name: "n3", State: api.NodeDown}, {Name: "n4", State: api.NodeUp}}
	if got := nodesWith(&s, "new", "n1", "n1", "n2", "n3"); !slices.Equal(got, []string{"n1", "n2"}) {
		t.Errorf("of a service that its nodes have not reported yet: %v", got)
	}
	if got := nodesWith(&s, "new", "n1"); !slices.Equal(got, []string{"n1"}) {
		t.Errorf("a disk that nobody else has: %v", got)
	}
}

// TestHolderKeepsItsCopy: the primary's replica cannot be removed or rebuilt, since the disk would fail while in use.
func TestHolderKeepsItsCopy(t *testing.T) {
	st := onN1(t, "")
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}}
	st.client.Set(server.Desired{Mirrors: []server.DesiredMirror{{Service: "disk", Data: r.String()}}})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, do := range []string{api.MirrorAdd, api.MirrorRemove} {
		err := st.changeInUse(ctx, job(do, "n1"))
		if refusal, ok := errors.AsType[*api.Refusal](err); !ok || refusal.Rule != "in-use" {
			t.Errorf("%s: %v", do, err)
		}
	}
}

// TestAddNeedsVoter: the replica of a non-voter would be unreachable, so its dirty bitmap would never be cleared. An
// arbitrarily long name could also make the record too large for the voters.
func TestAddNeedsVoter(t *testing.T) {
	st := onN1(t, "")
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", Good: true}}}
	st.client.Set(server.Desired{Mirrors: []server.DesiredMirror{{Service: "disk", Data: r.String()}}})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for node, want := range map[string]bool{"n2": false, "n22": true} {
		c := job(api.MirrorAdd, node)
		_, unused := st.mirrorEdit(c)
		for _, err := range []error{unused, st.changeInUse(ctx, c)} {
			if _, refused := errors.AsType[*api.Refusal](err); refused != want {
				t.Errorf("%s: %v", node, err)
			}
		}
	}
}

// job is a change of a mirror on n1 and n2, whose devices can be used.
func job(do, node string) *mirrorJob {
	return &mirrorJob{
		MirrorChange: &api.MirrorChange{Service: "disk", Do: do, Node: node}, nodes: []string{"n1", "n2"},
		checkNodes: func([]string, int64) error { return nil }, room: func() (int64, error) { return 1 << 20, nil },
	}
}

// TestOtherDeviceIsAskedAbout: a replica is not recorded if its node reports an unusable device.
func TestOtherDeviceIsAskedAbout(t *testing.T) {
	const size = 1 << 20
	device, unfit := filepath.Join(t.TempDir(), "only the mirror process opens it"), errors.New("it is too small")
	create, add := job(api.MirrorCreate, "n1"), job(api.MirrorAdd, "n2")
	r := mirror.Record{Mirror: "m", Size: size, Copies: []mirror.Replica{{Node: "n1", Good: true}}}
	for c, data := range map[*mirrorJob]string{create: "", add: r.String()} {
		c.spec.Device, c.spec.Socket = device, "disk.sock"
		c.checkNodes = func(nodes []string, asked int64) error {
			if !slices.Equal(nodes, []string{"n2"}) || asked != size {
				t.Errorf("%s asks %v about %d bytes", c.Do, nodes, asked)
			}
			return unfit
		}
		edit, err := onN1(t, data).mirrorEdit(c)
		if err == nil {
			_, err = edit(lease.Value{Data: data})
		}
		if !errors.Is(err, unfit) {
			t.Errorf("%s: %v", c.Do, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := onN1(t, r.String()).changeInUse(ctx, add); !errors.Is(err, unfit) {
		t.Errorf("add while the disk is in use: %v", err)
	}
}

// TestRoomWithoutAnswer: srrd examines the device itself if the mirror process reports no size.
func TestRoomWithoutAnswer(t *testing.T) {
	c, st := job(api.MirrorCreate, "n1"), onN1(t, "")
	c.spec.Device, st.host.Config().Quorum.Voters = filepath.Join(t.TempDir(), "copy"), nil
	if err := os.WriteFile(c.spec.Device, make([]byte, 3<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	if room, err := st.localRoom(t.Context(), c); room != 2<<20 || err != nil {
		t.Errorf("%d bytes, %v", room, err)
	}
}

// TestWaitForTheMirrorProcess: mirror create may follow the definition of the mirror at once.
func TestWaitForTheMirrorProcess(t *testing.T) {
	for _, c := range []struct {
		err         error
		lasts, want time.Duration
	}{
		{syscall.ECONNREFUSED, time.Second, time.Second},
		{syscall.ECONNREFUSED, time.Hour, processStart + 3*time.Second},
		{syscall.EHOSTUNREACH, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			retryRefused(t.Context(), 3*time.Second, func() []error {
				if time.Since(began) < c.lasts {
					return []error{nil, c.err}
				}
				return []error{nil, nil}
			})
			if waited := time.Since(began); waited != c.want {
				t.Errorf("%v for %s: waited %s, want %s", c.err, c.lasts, waited, c.want)
			}
		})
	}
}

// TestUnaskedIsSaid: an unreachable node does not block the command, and is named in a warning.
func TestUnaskedIsSaid(t *testing.T) {
	nodes := []string{"n3"}
	answers, failed := onN1(t, "").queryNodes(t.Context(), nodes, server.Request{Service: "disk"})
	if unsupported(nodes, answers, failed) == nil {
		t.Error("it is taken to support the latest format")
	}
	warnings, err := checkDevices("disk", nodes, answers, failed)
	if err != nil || len(warnings) != 1 || !strings.HasPrefix(warnings[0], "n3 could not be asked") {
		t.Errorf("%q, %v", warnings, err)
	}
}

// TestRefusalIsOneLine: srrctl would show the end of a line as \x0a.
func TestRefusalIsOneLine(t *testing.T) {
	r, _ := errors.AsType[*api.Refusal](refusedMirror("disk", errors.Join(errors.New("no module"), errors.New("not empty"))))
	if strings.Contains(r.Text, "\n") || !slices.Equal(r.List, []string{"no module", "not empty"}) {
		t.Errorf("%+v", *r)
	}
}

// TestNoFileSystemAtSocket: srrd cannot create a file system on a disk that is served at a socket.
func TestNoFileSystemAtSocket(t *testing.T) {
	c := job(api.MirrorCreate, "n1")
	c.Make, c.spec.Socket = "xfs", "disk.sock"
	_, err := onN1(t, "").mirrorEdit(c)
	if r, ok := errors.AsType[*api.Refusal](err); !ok || !strings.Contains(r.Advice, "without --xfs") {
		t.Error(err)
	}
}

// TestAdvice: a refusal names the right node, and does not advise stopping a healthy disk.
func TestAdvice(t *testing.T) {
	st, loop := firstNode(t, "")
	s := apitest.Shop()
	_, err := st.mirrorEdit(job(api.MirrorCreate, "n2"))
	if r, ok := errors.AsType[*api.Refusal](err); !ok || r.Advice != "give the command on n2, or leave --from out" {
		t.Errorf("create from another node: %v", err)
	}
	loop.SetSnapshot(&s)
	err = st.refuseIfInUse(job(api.MirrorAccept, "n2").MirrorChange, false)
	if r, ok := errors.AsType[*api.Refusal](err); !ok || !strings.Contains(r.Text, "nothing has to be accepted") || strings.Contains(r.Advice, "stop") {
		t.Errorf("accept: %v", err)
	}
}

func TestAdviceBeforeCreation(t *testing.T) {
	if r, ok := errors.AsType[*api.Refusal](refusedMirror("disk", mirror.ErrNotCreated)); !ok || !strings.Contains(r.Advice, "create") {
		t.Errorf("%+v", r)
	}
}

// firstNode is the subsystem on n1, whose mirror process has a record.
func firstNode(t *testing.T, record string) (*Storage, *subsystemtest.Loop) {
	host, loop := subsystemtest.New(t, &config.Config{Name: "n1", Quorum: config.Quorum{Voters: []config.Voter{{Name: "n1"}, {Name: "n2"}}}})
	st := New(host, Options{Quorum: quorum.New(host, quorum.Options{})})
	st.client.Set(server.Desired{Mirrors: []server.DesiredMirror{{Service: "disk", Data: record}}})
	return st, loop
}

func onN1(t *testing.T, record string) *Storage {
	st, _ := firstNode(t, record)
	return st
}
