package versus

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"srr/lab/poll"
)

// pause is what a scenario that pauses hosts requires of SRR, in place of keepalived's notifications. Such a scenario
// has two hosts and one instance, vip.
type pause struct {
	tolerance time.Duration // added to the import; 0: none
	moves     int           // 0, or 1 if n2 must take over
	mayMove   bool          // the pause is about as long as the detection time, so either is right
	// silent forbids n1 to send ARP for the address after the pause. That needs a pause in which the address expires:
	// otherwise the kernel answers for it before srrd can act.
	silent bool
}

// effects of a pause.
type effects struct {
	moves, restarts int
	holders         []string // the hosts that have the address at the end
	ended           []string // the hosts whose daemon has ended
	announcements   int      // ARP packets for the address from n1, after it has resumed
}

// pauseScenario pauses hosts once. With nopreempt, a master that resumes has no reason to take the address back.
func pauseScenario(name, about string, seconds int, hosts string, want pause) scenario {
	settings := "nopreempt; higher_prio_send_advert" // without the latter, keepalived leaves the client's ARP cache stale
	if want.tolerance != 0 {
		about += ", with four advertisements a second and tolerance: " + want.tolerance.String()
		settings += "; version 3; advert_int 0.25" // so that only the tolerance prevents a move
	}
	return scenario{
		name: name, about: about, pause: &want,
		conf:  vip(settings),
		steps: []step{{fmt.Sprintf("pause %d %s", seconds, hosts), 6, anyHost}},
	}
}

// pauseHosts stops all processes of the hosts and drops their frames, while their clocks run on.
func (b *bed) pauseHosts(ctx context.Context, seconds string, hosts []string) error {
	n, err := strconv.Atoi(seconds)
	if err != nil {
		return err
	}
	each := func(change func(host string, paused bool) error, paused bool) (err error) {
		for _, host := range hosts {
			err = errors.Join(err, change(host, paused))
		}
		return err
	}
	// No process runs while its links are cut: it would see a partition.
	return errors.Join(
		each(b.freeze, true), each(b.disconnect, true),
		poll.Sleep(ctx, time.Duration(n)*time.Second),
		b.watchARP(), each(b.disconnect, false), each(b.freeze, false),
	)
}

// freeze uses the control group of the host, which is the root of the hierarchy that its processes see.
func (b *bed) freeze(host string, frozen bool) error {
	p, ok := b.lab.Running(host, "haproxy")
	if !ok {
		return fmt.Errorf("freeze %s: haproxy does not run there", host)
	}
	state := "0"
	if frozen {
		state = "1"
	}
	return os.WriteFile(filepath.Join("/proc", strconv.Itoa(p.PID), "root/sys/fs/cgroup/cgroup.freeze"), []byte(state), 0)
}

func (b *bed) disconnect(host string, drop bool) error {
	n, err := b.lab.Topology().Node(host)
	if err != nil {
		return err
	}
	for _, link := range n.Links {
		err = errors.Join(err, b.lab.Drop(host, link.Name, drop))
	}
	return err
}

// pauseEffects inspects the hosts at the end of a scenario.
func (b *bed) pauseEffects(n notifications) (e effects, err error) {
	e.moves, e.restarts = n.transitions()
	for _, host := range b.hosts() {
		if b.holds(host) {
			e.holders = append(e.holders, host)
		}
		if _, runs := b.lab.Running(host, b.daemon); !runs {
			e.ended = append(e.ended, host)
		}
	}
	e.announcements, err = b.announcementsOf("n1")
	return e, err
}

// transitions counts as a move each time that n2 became master or ceased to be it. It is a restart if n1 became
// master again without such a move.
func (n notifications) transitions() (moves, restarts int) {
	first, second := n["n1 INSTANCE vip"], n["n2 INSTANCE vip"]
	takeovers := strings.Count(second, "MASTER")
	// Scripts that start together may record in any order. The first BACKUP is that of the start.
	returns := min(takeovers, max(0, len(strings.Fields(second))-takeovers-1))
	return takeovers + returns, max(0, strings.Count(first, "MASTER")-1-returns)
}

func (e *effects) String() string {
	return fmt.Sprintf("moves %d, restarts %d, address on %v", e.moves, e.restarts, e.holders)
}

func (e *effects) summary() string {
	return fmt.Sprintf("%v, ARP packets from n1 afterwards %d", e, e.announcements)
}

// failures lists the requirements that SRR has missed.
func (p *pause) failures(e *effects) (out []string) {
	moves, holder := 0, "n1"
	if p.moves > 0 || p.mayMove && e.moves > 0 {
		moves, holder = 1, "n2"
	}
	if e.moves != moves || e.restarts > 0 || len(e.holders) != 1 || e.holders[0] != holder {
		out = append(out, fmt.Sprintf("%v; want %v", e, &effects{moves: moves, holders: []string{holder}}))
	}
	if len(e.ended) > 0 {
		out = append(out, "srrd has ended on "+strings.Join(e.ended, " and "))
	}
	if p.silent && e.announcements > 0 {
		out = append(out, fmt.Sprintf("n1 sent %d ARP packets for the address that n2 had taken", e.announcements))
	}
	return out
}
