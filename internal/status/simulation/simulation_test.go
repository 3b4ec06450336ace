package simulation

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/sim/host"
	"srr/sim/script"
	"srr/sim/whatif"
)

// TestMain is the helper, too.
func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{Command}) {
		if err := Serve(os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// picture is one of three nodes on a LAN with a router, of which n3 runs web.
func picture(t *testing.T) *whatif.Snapshot {
	t.Helper()
	w := script.New(7, func(*host.Effect) {})
	w.Network().ElectBackups()
	for _, line := range []string{"host n1 n2 n3", "router r1", "lan lan n1 n2 n3 r1", "service web pref=n3:300,n2:200", "boot"} {
		if err := w.Do(line); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Run(nil, w.Queue.Now()+2*time.Minute, func() bool { return false }); err != nil {
		t.Fatal(err)
	}
	h := w.Host("n1")
	p := &whatif.Snapshot{
		Cluster: "sim", RouterID: h.ID, Name: "n1", At: h.Wall(), Database: h.Router.Database().Clone(), DatabaseAt: w.Queue.Now(), Timers: w.Timers,
	}
	p.ReadCore(h.Core())
	return p
}

// TestAnswers of the helper, as srrd gets them.
func TestAnswers(t *testing.T) {
	p := picture(t)
	v, err := Helper.WhatIf(t.Context(), Request{Picture: p, Line: "power-off n3"})
	if err != nil || len(v.Units) != 1 || !slices.Equal(v.Units[0].After, []string{"n2"}) || v.Node != "n1" || v.Line != "power-off n3" {
		t.Errorf("%+v %v", v, err)
	}
	v, err = Helper.WhatIf(t.Context(), Request{Picture: p, Changed: true})
	if err != nil || len(v.Units) != 0 {
		t.Errorf("n1 without services: %+v %v", v, err)
	}
	s, err := Helper.Survives(t.Context(), p)
	if err != nil || s.Total == 0 || s.Survived == 0 {
		t.Errorf("%+v %v", s, err)
	}
	if _, err := Helper.WhatIf(t.Context(), Request{Picture: p, Line: "fly away"}); !errors.As(err, new(*api.Refusal)) {
		t.Errorf("%v", err)
	}
	if _, err := Helper.WhatIf(t.Context(), Request{Picture: &whatif.Snapshot{}, Line: "power-off n3"}); err == nil || !strings.HasPrefix(err.Error(), "simulate: ") {
		t.Errorf("a picture of nothing: %v", err)
	}
}
