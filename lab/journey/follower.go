package journey

import (
	"context"
	_ "embed" // the setup
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"srr/lab/manual"
	"srr/lab/poll"
)

//go:embed follower.md
var followerSetup string

// The sections of docs/follower.md, in their order.
const (
	setUpFollower  = "Set up the follower"
	recoverTable   = "Recover from an earlier point"
	rollBack       = "Roll back"
	runOnOneHost   = "Run on one host"
	returnToSite   = "Return from one host"
	prepareSite    = "Prepare the second site"
	switchOverSite = "Switch over"
	failBack       = "Fail back"
	followAgain    = "Follow again"
)

// exampleTime stands in the guide for a time before the mistake.
const exampleTime = "09:30"

// customers is the table that the journey drops.
const (
	customerRows    = 1000
	createCustomers = "create table customers as select generate_series(1, %d) id"
)

// followerJourney is the journey of docs/follower.md.
type followerJourney struct {
	*site
	setup, guide []manual.Section
	writer       writer
	reader       writer // only queries
	// start runs a client in the background, until the rows are read.
	start  func(client func(context.Context))
	addr   atomic.Pointer[string] // to which the clients are directed
	isHeld atomic.Bool            // the writer begins no new session

	due                  []int // rows that every further point must have
	givenUp              []int // rows that were committed after a point from which the database has continued
	accident             accident
	opened, inconsistent int // points
}

// Follower follows the guide while a client writes. The last line that it prints counts the confirmed commits, the lost
// rows, the points that it has opened, and those of them that are no state of the database.
func Follower(ctx context.Context, o Options) (err error) {
	j := new(followerJourney)
	if err := j.read(o.Page); err != nil {
		return err
	}
	j.site, err = newSite(ctx, o, twoSites())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.lab.SaveLogs(j.Logs), j.close()) }()
	j.disks = []int64{dataSize, 2 * dataSize}
	committed, missing, err := j.travel(ctx)
	if err != nil {
		if ctx.Err() == nil {
			j.dump()
		}
		return err
	}
	fmt.Fprintf(j.Out, "committed %d, lost %d, points opened %d, inconsistent %d\n", len(committed), len(missing), j.opened, j.inconsistent)
	if len(missing) > 0 || j.inconsistent > 0 {
		return errors.New("rows are lost, or points are inconsistent")
	}
	return nil
}

// read fails unless the steps of the guide are in the sections that the journey runs.
func (j *followerJourney) read(page string) (err error) {
	j.setup, err = manual.Parse("lab/journey/follower.md", followerSetup)
	if err != nil {
		return err
	}
	j.guide, err = manual.Read(page)
	if err != nil {
		return err
	}
	var titles []string
	for _, s := range j.guide {
		titles = append(titles, s.Title)
	}
	want := []string{
		setUpFollower, recoverTable, rollBack, runOnOneHost, returnToSite, prepareSite, switchOverSite, failBack, followAgain,
	}
	if !slices.Equal(titles, want) {
		return fmt.Errorf("%s has steps in %q, and the journey runs %q: restore them, or change the journey", page, titles, want)
	}
	return setTolerance(j.setup, followerTolerance)
}

// followerTolerance allows for a third guest on the same CPUs.
const followerTolerance = 2 * guestTolerance

func (j *followerJourney) travel(ctx context.Context) (committed, missing []int, err error) {
	var clients sync.WaitGroup
	running, stop := context.WithCancel(ctx)
	defer clients.Wait()
	defer stop()
	j.start = func(client func(context.Context)) { clients.Go(func() { client(running) }) }
	j.reader.dial = j.dialService
	j.writer.dial = j.dialUnlessHeld
	j.writer.answered = func(time.Time) {}
	j.writer.rest = 50 * time.Millisecond
	for _, s := range j.stages() {
		if err := j.phase(ctx, s.title, s.tasks...); err != nil {
			return nil, nil, err
		}
	}
	err = j.phase(ctx, "Read all rows", j.hasCustomers, func(ctx context.Context) error {
		stop()
		clients.Wait()
		rows, err := j.reader.read(ctx)
		committed = j.kept()
		missing = lost(committed, rows)
		return err
	})
	return committed, missing, err
}

func (j *followerJourney) stages() []stage {
	stages := []stage{{"Boot", []task{j.connectSites, j.boot, j.fill, j.direct(serviceAddr)}}}
	for _, s := range j.setup {
		stages = append(stages, stage{s.Title, j.typed(s)})
	}
	checkLast := j.checkPoint(follower)
	stages = append(stages,
		j.guided(setUpFollower, []task{j.write}, j.catchesUp(follower)),
		stage{"Power cut of the primary", []task{
			j.prints("db1", "srrctl show pgdisk", "[UU]"), j.switchOff("db1"), j.commits, j.catchesUp(follower), checkLast,
			j.switchOn("db1"), j.prints("db2", "srrctl show pgdisk", "[UU]"),
		}},
		stage{"Cut link", []task{
			j.uninterrupted(j.cutSites(true), j.prints(follower, "srrctl follow status", "receives nothing"), j.commits, j.cutSites(false)),
			j.catchesUp(follower), checkLast,
		}},
		// The link stays cut after the boot, so that the point which has survived is checked.
		stage{"Power cut of the follower", []task{
			j.uninterrupted(j.switchOff(follower), j.cutSites(true), j.switchOn(follower), j.commits),
			checkLast, j.cutSites(false), j.catchesUp(follower),
		}},
		j.guided(recoverTable, []task{j.dropTable}, j.hasCustomers, func(context.Context) error {
			j.opened++
			return nil
		}),
	)
	return append(slices.Concat(stages, j.rollbackStages(), j.oneHostStages()),
		j.guided(prepareSite, nil),
		j.guided(switchOverSite, nil, j.direct(farServiceAddr), j.commits),
		j.guided(failBack, nil, j.direct(serviceAddr), j.commits),
		j.guided(followAgain, nil, j.catchesUp(follower), checkLast),
	)
}

func (j *followerJourney) section(title string) manual.Section {
	return j.guide[slices.IndexFunc(j.guide, titled(title))]
}

// guided is a section of the guide between other tasks.
func (j *followerJourney) guided(title string, before []task, after ...task) stage {
	return stage{title, slices.Concat(before, j.typed(j.section(title)), after)}
}

func (j *followerJourney) switchOff(name string) task {
	return func(context.Context) error { return j.guests[name].PowerOff() }
}

func (j *followerJourney) switchOn(name string) task {
	return func(ctx context.Context) error { return j.powerOn(ctx, name) }
}

func (j *followerJourney) reboot(name string) task {
	return func(ctx context.Context) error {
		return j.stepOn(ctx, name, manual.Step{Action: manual.Run, Text: "systemctl reboot\n"})
	}
}

func (j *followerJourney) prints(name, command, text string) task {
	return func(ctx context.Context) error { return j.await(ctx, name, command, text) }
}

func (j *followerJourney) typed(section manual.Section) []task {
	return j.typedWith(section, &j.accident.time)
}

// typedWith returns the steps of a section. They get the last token as their input, and point for the example's time.
func (j *followerJourney) typedWith(section manual.Section, point *string) (tasks []task) {
	for _, step := range section.Steps {
		tasks = append(tasks, func(ctx context.Context) error {
			step := step
			step.Text = strings.ReplaceAll(step.Text, exampleTime, *point)
			if readsToken.MatchString(step.Text) {
				token, err := j.lastToken()
				if err != nil {
					return err
				}
				step.Text = "exec <<<" + token + "\n" + step.Text
			}
			return j.step(ctx, step)
		})
	}
	return tasks
}

var (
	printedToken = regexp.MustCompile(`srr-follow-1\.[\w-]+`)
	readsToken   = regexp.MustCompile(`srrctl follow (start|restore)`)
)

func (j *followerJourney) lastToken() (string, error) {
	printed, err := os.ReadFile(j.transcript.Name())
	if err != nil {
		return "", err
	}
	tokens := printedToken.FindAll(printed, -1)
	if tokens == nil {
		return "", errors.New("no server has printed a token")
	}
	return string(tokens[len(tokens)-1]), nil
}

// fill creates the database that the setup moves to the mirror.
func (j *followerJourney) fill(ctx context.Context) error {
	sql := existingDatabase + " grant create on schema public to shop; set role shop; " + fmt.Sprintf(createCustomers, customerRows)
	return j.on("db1", "cd /; runuser -u postgres -- /usr/lib/postgresql/15/bin/psql -c '"+sql+"'")(ctx)
}

func (j *followerJourney) dialService(ctx context.Context, network, _ string) (net.Conn, error) {
	return j.lab.Dial(client)(ctx, network, *j.addr.Load())
}

func (j *followerJourney) dialUnlessHeld(ctx context.Context, network, addr string) (net.Conn, error) {
	if j.isHeld.Load() {
		return nil, errors.New("the writer is held")
	}
	return j.dialService(ctx, network, addr)
}

func (j *followerJourney) direct(addr string) task {
	return func(context.Context) error {
		j.addr.Store(&addr)
		return nil
	}
}

func (j *followerJourney) holdWriter(isHeld bool) task {
	return func(context.Context) error {
		j.isHeld.Store(isHeld)
		return nil
	}
}

func (j *followerJourney) write(ctx context.Context) error {
	j.start(j.writer.run)
	return j.commits(ctx)
}

func (j *followerJourney) commits(ctx context.Context) error { return j.writer.more(ctx, 30) }

// uninterrupted fails if the client loses its session during some tasks.
func (j *followerJourney) uninterrupted(tasks ...task) task {
	return func(ctx context.Context) error {
		_, before, _ := j.writer.progress()
		if err := inOrder(ctx, tasks...); err != nil {
			return err
		}
		if _, failures, last := j.writer.progress(); failures != before {
			return fmt.Errorf("the client was interrupted: %w", last)
		}
		return nil
	}
}

func (j *followerJourney) ask(ctx context.Context, sql string) (rows []string, err error) {
	err = j.reader.inSession(ctx, func(s *session) (err error) {
		rows, err = s.query(sql)
		return err
	})
	return rows, err
}

// dropTable does that just after a full minute, as in the guide. It returns when the last point lacks the table.
func (j *followerJourney) dropTable(ctx context.Context) error {
	if _, err := j.query(ctx, follower, "sleep $((61 - $(date +%-S)))"); err != nil {
		return err
	}
	out, err := j.query(ctx, "db2", "date +%T")
	if err != nil {
		return err
	}
	j.accident.time = strings.TrimSpace(out)
	j.accident.due = j.due
	if err := poll.Sleep(ctx, time.Second); err != nil { // that time stands for its whole second
		return err
	}
	if _, err := j.ask(ctx, "drop table customers"); err != nil {
		return err
	}
	if err := inOrder(ctx, j.commits, j.catchesUp(follower)); err != nil {
		return err
	}
	j.accident.lateRow = slices.Max(j.due)
	out, err = j.shell(ctx, follower, "srrctl follow pin last")
	j.accident.latePoint = pointID.FindString(out)
	return err
}

func (j *followerJourney) hasCustomers(ctx context.Context) error {
	rows, err := j.ask(ctx, "select id from customers")
	if err == nil && len(rows) != customerRows {
		err = fmt.Errorf("the recovered table has %d rows, want %d", len(rows), customerRows)
	}
	return err
}
