package sim

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"
	"unsafe"

	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/network"
	"srr/sim/script"
)

var (
	life     = flag.Duration("life", 10*time.Hour, "how long the nodes of TestLife live; make sim-month has 30 days")
	services = flag.Int("services", 40, "how many checked services they have; make sim-month has 1,000")
)

// TestLife: the state that two nodes keep of each other and their services does not grow over time. Each flooded check
// result takes a new opaque ID.
func TestLife(t *testing.T) {
	w := script.New(0, func(e *host.Effect) {
		if e.Kind == host.Broken {
			t.Fatal(e)
		}
	})
	w.Timers.LSRefresh = 30 * time.Minute
	net := w.Network()
	routers := []*network.Router{net.AddRouter("r1", 1000, false), net.AddRouter("n1", 1, true), net.AddRouter("n2", 2, true)}
	net.AddLink("lan1", true, routers...)
	c := host.Config{AloneAfter: time.Minute, EveryCheck: true}
	for i := range *services {
		s := service.Spec{
			Name: fmt.Sprintf("web%04d", i), Preference: 100, DeadAfter: 7 * time.Second,
			// The result of a check is flooded once in each interval.
			Checking: service.Checking{HasCheck: true, CheckInterval: 15 * time.Minute, UnknownTimeout: time.Hour},
		}
		for _, p := range []service.Primitive{service.Start, service.Stop, service.Check} {
			s.Primitives[p], s.Timeout[p] = true, time.Minute
		}
		c.Services = append(c.Services, s)
	}
	routers[0].Start()
	for _, r := range routers[1:] {
		c.Name = r.Name
		w.Attach(c, r).PowerOn()
	}
	// most returns the peak size of each container in a period that starts at from.
	most := func(from time.Duration) map[string]int {
		kept := map[string]int{}
		for k := range 20 {
			w.Queue.Run(from+time.Duration(k)*time.Minute, func() bool { return false })
			now := map[string]int{"LSAs": routers[0].Database().Len()}
			for _, h := range w.Hosts {
				count(reflect.ValueOf(h), h.Name, map[unsafe.Pointer]bool{}, now)
			}
			for what, n := range now {
				kept[what] = max(kept[what], n)
			}
		}
		return kept
	}
	early, late := most(*life/10), most(*life)
	// Entries that exist only briefly after each flood, one per service, may be seen or missed.
	moment := 2 * len(c.Services)
	for _, what := range slices.Sorted(maps.Keys(late)) {
		if late[what] > early[what]+early[what]/5+moment {
			t.Errorf("%s: %d after %s, %d after %s", what, early[what], *life/10, late[what], *life)
		}
	}
	for i := range c.Services {
		if name := c.Services[i].Name; w.Hosts[0].Runs(name) == w.Hosts[1].Runs(name) {
			t.Errorf("%s does not run on one node", name)
		}
	}
	t.Logf("%d LSAs, %d kinds of things; most of all: %v", late["LSAs"], len(late), slices.MaxFunc(slices.Collect(maps.Keys(late)), func(a, b string) int { return cmp.Compare(late[a], late[b]) }))
}

// count sums the sizes of a machine's maps and slices, by the field that holds them.
func count(v reflect.Value, path string, seen map[unsafe.Pointer]bool, kept map[string]int) {
	switch v.Kind() {
	case reflect.Pointer:
		world := v.Type() == reflect.TypeFor[*host.Env]() || v.Type() == reflect.TypeFor[*network.Router]()
		if v.IsNil() || world || seen[v.UnsafePointer()] {
			return
		}
		seen[v.UnsafePointer()] = true
		count(v.Elem(), path, seen, kept)
	case reflect.Interface:
		if !v.IsNil() {
			count(v.Elem(), path, seen, kept)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			count(v.Field(i), path+"."+v.Type().Field(i).Name, seen, kept)
		}
	case reflect.Map:
		kept[path] += v.Len()
		for i := v.MapRange(); i.Next(); {
			count(i.Value(), path, seen, kept)
		}
	case reflect.Slice:
		kept[path] += v.Len()
		if k := v.Type().Elem().Kind(); k < reflect.Array || k == reflect.String {
			return
		}
		for i := range v.Len() {
			count(v.Index(i), path, seen, kept)
		}
	}
}
