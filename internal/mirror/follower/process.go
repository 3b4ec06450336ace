package follower

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/subprocess"
	"srr/internal/mirror/history"
	"srr/internal/mirror/nbd"
	"srr/internal/mirror/server"
)

// Command is the hidden subcommand of srrd that starts the process; Run implements it.
const Command = "follow-helper"

// retryDelay is the pause before the source, the device or a full history is tried again.
const retryDelay = time.Second

// process is a running follower.
type process struct {
	home Home
	log  *slog.Logger
	exit context.CancelFunc

	steps pauser

	// Only the goroutine of step uses these.
	fault   error // of the store in the last connection
	buffers [queueDepth][]byte

	// io is held during each use of the device and the history. It guards the following, and is taken before mu.
	io      sync.Mutex
	store   *store // nil: it is not open
	session string // of the feed whose data the store has received without a gap

	// command is held by a request that opens or closes a point, or promotes. It guards view, and is taken before io.
	command sync.Mutex
	view    *view // nil: no point is open

	storing sync.Mutex // is held during a change of the settings, and taken after io

	mu       sync.Mutex // guards the following, and is never held during I/O
	settings Settings
	status   Status
	conn     *server.SourceConn // of the feed; nil: there is none
	stop     stopRequest
	contact  contact
	// writeFault is the error of the last write of a takeover that is open.
	writeFault error
}

// Run follows the source until ctx ends, or the follower has been promoted and the source has stopped.
func Run(ctx context.Context, home Home, log *slog.Logger) error {
	if err := home.Check(); err != nil {
		return err
	}
	lock, err := home.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	p := &process{home: home, log: log}
	p.settings, err = home.Load()
	if err != nil {
		return err
	}
	if err := nbd.BecomeFlusher(); err != nil {
		log.Debug("heavy writes to an open point may stall", "err", err)
	}
	p.removeLeftoverView()
	control, err := subprocess.Listen(home.path(".sock"))
	if err != nil {
		return err
	}
	ctx, p.exit = context.WithCancel(ctx)
	var running sync.WaitGroup
	p.awaitStore(&running)
	running.Go(func() { p.serveControl(ctx, control) })
	running.Go(func() { p.requestStops(ctx) })
	running.Go(func() { p.prune(ctx) })
	for ; ctx.Err() == nil; clock.Pause(ctx, retryDelay) {
		p.setProblem(p.steps.run(ctx, p.step))
	}
	running.Wait()
	return p.close()
}

// awaitStore opens the store, so that the first status has its points. The wait is bounded, since a device may hang.
func (p *process) awaitStore(running *sync.WaitGroup) {
	const limit = 2 * time.Second
	opened := make(chan struct{})
	running.Go(func() {
		defer close(opened)
		_ = p.ensureOpen() // step reports the error
	})
	select {
	case <-opened:
	case <-time.After(limit):
	}
}

func (p *process) close() error {
	p.command.Lock()
	defer p.command.Unlock()
	err := p.closeViewAtExit()
	p.io.Lock()
	defer p.io.Unlock()
	p.closeStore()
	return err
}

var errStandalone = errors.New("it has no source; srrctl follow start with a token gives it one")

// step follows for as long as one connection lasts.
func (p *process) step(ctx context.Context) error {
	s := p.current()
	if !s.Promoted.IsZero() {
		return p.stepPromoted(&s)
	}
	if p.hasTakenOver() {
		return cmp.Or(p.ensureOpen(), p.takeoverFault())
	}
	if s.Standalone {
		return cmp.Or(p.ensureOpen(), errStandalone)
	}
	hello := server.FollowerHello{Feed: true, TakesLastPoint: true}
	hello.Host, _ = os.Hostname() // it is only for display
	fault := cmp.Or(p.ensureOpen(), p.fault)
	p.fault = nil
	if fault != nil {
		hello.Fault = fault.Error()
	}
	conn, err := dialAny(ctx, &s, hello, func(w *server.Welcome) bool {
		p.noteWelcome(w)
		return w.Offer != nil
	})
	if fault != nil || err != nil {
		if err == nil {
			conn.Close()
		}
		return cmp.Or(fault, err)
	}
	defer conn.Close()
	return p.follow(ctx, conn)
}

func (p *process) current() Settings {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.settings
}

// update changes the settings, durably.
func (p *process) update(change func(*Settings)) error {
	p.storing.Lock()
	defer p.storing.Unlock()
	next := p.current()
	change(&next)
	if reflect.DeepEqual(next, p.current()) {
		return nil
	}
	if err := p.home.store(&next); err != nil {
		return fmt.Errorf("store the follower's settings: %w", err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.settings = next
	return nil
}

// learn keeps the source's current name, addresses, keys and CAs. It is no reason to stop following if that fails.
func (p *process) learn(source *server.Source) {
	if !source.IsComplete() {
		return
	}
	err := p.update(func(s *Settings) {
		s.Source = source
		s.Service = cmp.Or(source.Service, s.Service)
		s.Token = nil
	})
	if err != nil {
		p.log.Warn("the source's current addresses are not stored", "err", err)
	}
}

// setProblem records why no points arrive; nil: there is no such reason.
func (p *process) setProblem(err error) {
	text := ""
	if err != nil && !errors.Is(err, context.Canceled) {
		text = err.Error()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if text != "" && text != p.status.Problem {
		p.log.Warn("the follower has a problem; it keeps trying", "err", text)
	}
	p.status.Problem = text
	_, p.status.NoOffer = errors.AsType[unanswered](err)
}

var errPromoted = errors.New("the device is promoted, and has no points any more")

// openStore opens the store unless it is open. io is held.
func (p *process) openStore() (err error) {
	s := p.current()
	if !s.Promoted.IsZero() {
		return errPromoted
	}
	if p.store != nil {
		return nil
	}
	p.store, err = p.home.openStore(&s)
	if err != nil {
		return err
	}
	if err := p.store.Seal(localPoint()); err != nil {
		p.closeStore()
		return err
	}
	if id := p.openPoint(); id != "" {
		_ = p.store.View(id) // if it cannot be read any more, its users get the error
	} else {
		p.store.EndView(time.Now())
	}
	p.publish()
	return nil
}

func (p *process) closeStore() {
	if p.store != nil {
		p.store.close()
	}
	p.store = nil
	p.session = ""
}

// read calls do with the store. It opens that if an error has closed it, so that the open point and a promotion do not
// depend on the state of the feed.
func (p *process) read(do func(*store) error) error {
	p.io.Lock()
	defer p.io.Unlock()
	if err := p.openStore(); err != nil {
		return err
	}
	return do(p.store)
}

// ensureOpen is openStore for a caller that does not hold io.
func (p *process) ensureOpen() error {
	p.io.Lock()
	defer p.io.Unlock()
	return p.openStore()
}

// refusal is an error that has left the store as it was.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// write is read for a call that changes the store. After an I/O error it closes that, since only the durable state is known.
func (p *process) write(do func(*store) error) error {
	return p.read(func(st *store) error {
		err := do(st)
		_, isRefusal := errors.AsType[refusal](err)
		if isRefusal || !history.MustReopen(err) {
			p.publish()
		} else {
			p.closeStore()
		}
		return err
	})
}

// writePoint is write for a request about a point, which may have expired since srrctl has listed it.
func (p *process) writePoint(id string, do func(*store, history.Point) error) error {
	return p.write(func(st *store) error {
		for _, point := range st.Points() {
			if point.ID == id {
				return do(st, point)
			}
		}
		return refusal{fmt.Errorf("there is no point %.40s any more: see srrctl follow points", id)}
	})
}

// publish copies the state of the store to the status. io is held.
func (p *process) publish() {
	points := p.store.Points()
	free, _ := p.home.freeBytes(p.store.dir.root.Name()) // 0 if it is unknown
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status.Points = points
	p.status.FreeBytes = free
}

// prune removes expired and dropped points, in steps between which the feed continues.
func (p *process) prune(ctx context.Context) {
	reported := ""
	for clock.Pause(ctx, retryDelay) {
		var err error
		for more := true; more && ctx.Err() == nil; {
			more = false
			_ = p.write(func(st *store) error { // step reports a store that cannot be opened
				more, err = st.Prune(p.current().Keep)
				if room, isFed := p.roomWhileFed(); isFed && !more && err == nil {
					more, err = p.makeRoom(st, max(room, 1))
				}
				return err
			})
		}
		if err != nil && err.Error() != reported {
			reported = err.Error()
			p.log.Warn("a point cannot be removed", "err", err)
		}
	}
}

func (p *process) roomWhileFed() (room int64, isFed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.status.Room(), p.conn != nil
}
