// Package applications is the journey of docs/applications.md. It follows the page on Debian hosts in namespaces, and
// takes all applications through each fault together, while their own clients measure the outages.
package applications

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
)

// Options configure the journey, which runs at the top of the source tree.
type Options struct {
	Page     string
	System   string   // the absolute path of the directory that system.sh has filled
	Programs string   // the directory with srrd and srrctl
	Logs     string   // the directory for the hosts' journals
	Only     []string // names of services; empty: all
	Out      io.Writer
}

type journey struct {
	Options
	began   time.Time
	dir     string // has the files of the hosts
	apps    []*application
	active  *host // where the applications should run
	standby *host
	client  *host // also the switch and the witness
}

// Run runs the journey, and prints the table of outages.
func Run(ctx context.Context, o Options) (err error) {
	apps, err := readPage(o.Page)
	if err != nil {
		return err
	}
	if len(o.Only) > 0 {
		apps = slices.DeleteFunc(apps, func(a *application) bool { return !slices.Contains(o.Only, a.service) })
		if len(apps) != len(o.Only) {
			return fmt.Errorf("%s defines only %d of the services %v", o.Page, len(apps), o.Only)
		}
	}
	j := newJourney(o)
	j.apps = apps
	defer func() { err = errors.Join(err, j.close()) }()
	j.say("create the cluster")
	if err := j.bootHosts(ctx); err != nil {
		return err
	}
	if err := j.foundCluster(ctx, 3*time.Second); err != nil {
		return err
	}
	if err := j.addWitness(ctx); err != nil {
		return err
	}
	j.say("follow %s", o.Page)
	if err := j.startApplications(ctx); err != nil {
		return err
	}
	if err := j.injectFaults(ctx); err != nil {
		return err
	}
	return j.report()
}

func newJourney(o Options) *journey {
	return &journey{
		Options: o, began: time.Now(),
		active:  &host{name: "n1", address: "192.0.2.1"},
		standby: &host{name: "n2", address: "192.0.2.2"},
		client:  &host{name: "client", address: "192.0.2.200"},
	}
}

func (j *journey) close() (err error) {
	for _, h := range slices.Backward(j.hosts()) { // the switch goes last
		err = errors.Join(err, h.close())
	}
	return errors.Join(err, os.RemoveAll(j.dir))
}

func (j *journey) hosts() []*host { return []*host{j.client, j.active, j.standby} }

func (j *journey) say(format string, args ...any) {
	fmt.Fprintf(j.Out, "%4.0f s  %s\n", time.Since(j.began).Seconds(), fmt.Sprintf(format, args...))
}

func (j *journey) injectFaults(ctx context.Context) error {
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, a := range j.remaining() {
		clients.Go(func() { a.client.run(ctx, j.client, a.request) })
	}
	if err := j.settle(ctx); err != nil {
		return err
	}
	for _, f := range j.faults() {
		j.say("%s", f.name)
		began := time.Now()
		if err := f.inject(ctx); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if err := j.settle(ctx); err != nil {
			return fmt.Errorf("after %s: %w", f.name, err)
		}
		for _, a := range j.remaining() {
			a.results = append(a.results, fmt.Sprintf("%.0f s", a.client.outage(began).Seconds()))
		}
	}
	return nil
}

func (j *journey) report() error {
	j.say("done\n")
	table := tabwriter.NewWriter(j.Out, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "outage")
	for _, f := range j.faults() {
		fmt.Fprint(table, "\t", f.name)
	}
	fmt.Fprintln(table)
	for _, a := range j.apps {
		row := append([]string{a.service}, a.results...)
		if a.failed {
			row = append(row, "FAILED")
		} else if a.endHang != "" {
			row = append(row, "(no check: an operator ends the hang)")
		}
		fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	failed := len(j.apps) - len(j.remaining())
	fmt.Fprintf(j.Out, "\napplications %d, failed %d\n", len(j.apps), failed)
	if failed > 0 {
		return fmt.Errorf("not all applications have passed: see the journals in %s", j.Logs)
	}
	return nil
}
