//go:build lab

package console

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/console"
	"srr/internal/console/watchertest"
	"srr/internal/identity"
	"srr/lab/labtest"
	"srr/lab/shard"
)

const (
	// floodOfMany is the number of connections in a parallel flood.
	floodOfMany = 256
	// maxPause is by how much a flood may lengthen the longest pause of the loop, and maxGrowth by how many bytes srrd
	// may grow, on an idle machine. Without FLOOD the machine may be busy, and times are not checked.
	maxPause  = 50 * time.Millisecond
	maxGrowth = 10 << 20
	// maxCommand limits the duration of an operator's command on an idle machine.
	maxCommand = 2 * time.Second
)

// TestFlood floods each route of n1 in turn as a viewer, those of other roles too, from one connection and from many,
// and reads no response. Services are unaffected, an operator's command succeeds, and doctor responds to root. FLOOD is
// the duration of each flood: `make flood`.
func TestFlood(t *testing.T) {
	length, err := time.ParseDuration(cmp.Or(os.Getenv("FLOOD"), "2s"))
	if err != nil {
		t.Fatal(err)
	}
	routes := shard.Select(*floodShard, console.Routes())
	// Without BFD: at real-time priority the six bfdd of the lab would make the pauses.
	f := newFixtureFor(t, 4*time.Minute+time.Duration(2*len(routes))*(length+10*time.Second), "hello")
	f.addSources(floodOfMany / 64)
	before := f.k.Instance(f.Ctx, "n1", "web")
	calm := f.loopLag("n1", max(length, 5*time.Second))
	f.Logf("the loop at rest: %s", calm)
	for _, route := range routes {
		for _, n := range []int{1, floodOfMany} {
			name := fmt.Sprintf("%s from %d", strings.ReplaceAll(route, "/", "."), n) // a slash would mean a level to -run
			labtest.Run(f, name, func(f *fixture) { f.flooded(filled(route), n, length, calm) })
		}
	}
	if now := f.k.Instance(f.Ctx, "n1", "web"); now.Claim != before.Claim || !now.Since.Equal(before.Since) {
		f.Errorf("web was %+v, and is %+v", before, now)
	}
}

var floodShard = shard.Flag()

var wildcard = regexp.MustCompile(`\{[^}]*\}`)

// filled is an example of a route.
func filled(route string) watchertest.Request {
	method, pattern, _ := strings.Cut(route, " ")
	asks := map[string]string{
		"/v1/explain": "unit=vip", "/v1/outputs": "service=web", "/v1/checks": "service=web", "/v1/status": "service=web",
		"/v1/events": "service=nothing", "/v1/past": "at=2026-11-26T12:00:00Z", "/live": "view=/", "/nodes/n1": "doctor=now",
	}
	path := strings.NewReplacer("{$}", "", "{service}", "web", "{node}", "n1", "{path...}", "snapshot",
		"{file}", "operating.md", "{file...}", "operating.md").Replace(pattern)
	path = wildcard.ReplaceAllString(path, "x")
	if asks[path] != "" {
		path += "?" + asks[path]
	}
	r := watchertest.Request{Method: method, Path: path}
	switch {
	case method == http.MethodGet:
	case strings.Contains(path, "/v1/"):
		r.Type, r.Body = "application/json", "{}"
	default:
		r.Type, r.Body = "application/x-www-form-urlencoded", "token=wrong"
	}
	return r
}

// flooded measures n1 during one flood. The flooding process has the lowest priority: a real one would be on another
// machine.
func (f *fixture) flooded(r watchertest.Request, connections int, length time.Duration, calm lag) {
	f.Helper()
	o := watchertest.Order{URL: f.console("n1"), Flood: &r, Server: "localhost", Count: connections}
	for i := range floodOfMany / 64 {
		o.From = append(o.From, source(i))
	}
	// With a new certificate each flood begins at full speed, before the console slows it down.
	f.Must(o.As(f.pki.CA.Certificate, f.pki.User("vera", identity.Viewer)))
	size := f.resident()
	ctx, cancel := context.WithTimeout(f.Ctx, length)
	defer cancel()
	measured, most := make(chan lag, 1), make(chan int, 1)
	all := watchertest.Start(f, o, "nsenter", "--net="+f.Lab.NodeNamespace("cl"), "nice", "-n", "19")
	defer all.Leave()
	go func() { measured <- f.loopLagUntil(ctx, "n1") }()
	go func() { most <- f.peakMemory(ctx) }()
	<-time.After(length / 2) // the flood is running by then
	began := time.Now()
	if code, text := f.command(f.as("otto", identity.Operator), f.console("n1")+"/v1/commands", api.Request{Verb: api.CheckNow, Service: "web"}); code != http.StatusOK {
		f.Errorf("an operator's command: %d %s", code, text)
	}
	took := time.Since(began)
	if _, err := f.k.Client("n1").Doctor(f.Ctx); err != nil {
		f.Errorf("doctor: %v", err)
	}
	under, grown := <-measured, <-most-size
	f.Logf("%d answers or more; the loop %s; srrd grew by %d kB; a command took %s", all.Rounds()*connections, under, grown>>10, took.Round(time.Millisecond))
	switch {
	case os.Getenv("FLOOD") == "":
	case all.Rounds() == 0:
		f.Error("the flood did not reach the console")
	case under.max > calm.max+maxPause || grown > maxGrowth || took > maxCommand:
		f.Errorf("want a pause of %s, %d kB and a command of %s at most", calm.max+maxPause, maxGrowth>>10, maxCommand)
	}
}

// peakMemory is the peak memory of srrd on n1 until ctx ends, in bytes.
func (f *fixture) peakMemory(ctx context.Context) (most int) {
	for ctx.Err() == nil {
		most = max(most, f.resident())
		time.Sleep(50 * time.Millisecond)
	}
	return most
}

// resident is the memory of srrd on n1.
func (f *fixture) resident() int {
	p, err := f.Lab.FindProcess("n1", labtest.Built("srrd"))
	if err != nil {
		f.Errorf("srrd: %v", err)
		return 0
	}
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID))
	_, rest, _ := bytes.Cut(text, []byte("VmRSS:"))
	kb, err := strconv.Atoi(strings.Fields(string(rest))[0])
	if err != nil {
		f.Errorf("the memory of srrd: %v", err)
	}
	return kb << 10
}
