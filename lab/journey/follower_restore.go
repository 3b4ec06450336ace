package journey

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
)

// accident is the dropping of the table.
type accident struct {
	time      string // just before it
	due       []int  // rows that the point of that time must have
	lateRow   int    // a row that was written after it
	latePoint string // the ID of a point that lacks the table
}

// rollbackStages restore a point that is too late, work on it, and then restore the right one.
func (j *followerJourney) rollbackStages() []stage {
	steps := func(point *string) []task {
		return slices.Concat([]task{j.holdWriter(true)}, j.typedWith(j.section(rollBack), point))
	}
	resume := []task{j.holdWriter(false), j.commits, j.catchesUp(follower), j.prints("db1", "srrctl show pgdisk", "[UU]")}
	return []stage{
		{rollBack + " to a wrong point", slices.Concat(steps(&j.accident.latePoint), []task{j.lacksCustomers}, resume)},
		{rollBack + " to the right point", slices.Concat(steps(&j.accident.time), []task{j.precedesAccident, j.hasCustomers}, resume)},
	}
}

// wasShutDown fails if the last start of PostgreSQL was a crash recovery. A power cut leaves zeros in its log.
const wasShutDown = `grep -a 'database system \(was\|shutdown was\)' /var/log/postgresql/postgresql-15-main.log | tail -n 1 |
grep -a 'was shut down at'`

// oneHostStages lose the first site, run on the follower through a power cut and a reboot, and return.
func (j *followerJourney) oneHostStages() []stage {
	takeOver := j.typed(j.section(runOnOneHost))
	loseSite := []task{j.holdWriter(true), j.switchOff("db1"), j.switchOff("db2"), j.direct(followerAddr)}
	powerCut := []task{j.switchOff(follower), j.switchOn(follower)}
	return []stage{
		j.guided(runOnOneHost, loseSite, j.giveUpLaterRows, j.holdWriter(false), j.commits),
		{"Power cut of the one host", slices.Concat(powerCut, takeOver, []task{j.commits})},
		{"Reboot of the one host", slices.Concat([]task{j.reboot(follower)}, takeOver, []task{j.commits, j.on(follower, wasShutDown)})},
		{"The lost site boots", []task{j.uninterrupted(j.switchOnSite, j.prints("db1", "srrctl status", "superseded"))}},
		j.guided(returnToSite, nil, j.direct(serviceAddr), j.commits, j.catchesUp(follower)),
		// This checks the replica that was resynced, and the failback of the guide presumes it.
		{"Move to the other replica", []task{
			j.prints("db1", "srrctl show pgdisk", "[UU]"), j.on("db1", "srrctl move pg db2 --timeout 5m"),
			j.commits, j.catchesUp(follower),
		}},
	}
}

func (j *followerJourney) switchOnSite(ctx context.Context) error {
	var booting errgroup.Group
	for _, name := range servers {
		booting.Go(func() error { return j.powerOn(ctx, name) })
	}
	return booting.Wait()
}

func (j *followerJourney) lacksCustomers(ctx context.Context) error {
	if _, err := j.reader.read(ctx); err != nil { // waits for the database
		return err
	}
	tables, err := j.ask(ctx, "select tablename from pg_tables where tablename = 'customers'")
	if err == nil && len(tables) > 0 {
		err = errors.New("the table exists, although the restored point lacks it")
	}
	return err
}

// precedesAccident fails unless the database has a state from shortly before the accident.
func (j *followerJourney) precedesAccident(ctx context.Context) error {
	j.due = j.accident.due
	if err := j.giveUpLaterRows(ctx); err != nil {
		return err
	}
	if !slices.Contains(j.givenUp, j.accident.lateRow) {
		return fmt.Errorf("the row %d exists, although it was written after the restored point", j.accident.lateRow)
	}
	return nil
}

// giveUpLaterRows accepts that the database continues from a point. That must have a prefix of the commits which
// includes those due. The writer is held.
func (j *followerJourney) giveUpLaterRows(ctx context.Context) error {
	rows, err := j.reader.read(ctx)
	if err != nil {
		return err
	}
	kept := j.kept()
	if missing := gaps(j.due, kept, rows); len(missing) > 0 {
		return fmt.Errorf("the database lacks %d rows of its point, beginning with %d", len(missing), missing[0])
	}
	later := lost(kept, rows)
	j.givenUp = append(j.givenUp, later...)
	fmt.Fprintf(j.Out, "        %d commits after the point are given up\n", len(later))
	return nil
}

// kept returns the confirmed rows that are not given up.
func (j *followerJourney) kept() []int {
	committed, _, _ := j.writer.progress()
	return slices.DeleteFunc(committed, func(id int) bool { return slices.Contains(j.givenUp, id) })
}
