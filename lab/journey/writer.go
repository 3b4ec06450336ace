package journey

import (
	"context"
	"crypto/md5"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"srr/lab/poll"
)

// existingRows are in the table before SRR is installed, with the IDs from 1.
const existingRows = 5000

// existingDatabase creates them. The note of a row follows from its ID.
var existingDatabase = fmt.Sprintf(`create role shop login;
create table orders (id int primary key, note text not null);
insert into orders select i, md5(i::text) from generate_series(1, %d) i;
grant all on orders to shop;`, existingRows)

func note(id int) string { return fmt.Sprintf("%x", md5.Sum([]byte(strconv.Itoa(id)))) }

// writer is a client that inserts one row after the other, and remembers which commits were confirmed.
type writer struct {
	dial dialer
	addr string
	// rest lengthens the pause between two commits.
	rest time.Duration
	// answered is called after each commit.
	answered func(time.Time)

	mu        sync.Mutex
	committed []int
	failures  int
	failure   error // the last one
}

// run writes until the context ends. It does not repeat a row whose outcome is unknown.
func (w *writer) run(ctx context.Context) {
	id := existingRows
	for ; ctx.Err() == nil; _ = poll.Sleep(ctx, 500*time.Millisecond) {
		err := w.inSession(ctx, func(s *session) error {
			for ; ; _ = poll.Sleep(ctx, 50*time.Millisecond+w.rest) {
				id++
				if _, err := s.query(fmt.Sprintf("insert into orders values (%d, '%s')", id, note(id))); err != nil {
					return err
				}
				w.answered(time.Now())
				w.mu.Lock()
				w.committed = append(w.committed, id)
				w.mu.Unlock()
			}
		})
		w.mu.Lock()
		w.failures, w.failure = w.failures+1, err
		w.mu.Unlock()
	}
}

func (w *writer) inSession(ctx context.Context, f func(*session) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s, err := connect(ctx, w.dial, w.addr, 2*time.Minute)
	if err == nil {
		err = s.login()
	}
	if err != nil {
		return err
	}
	return f(s)
}

// progress returns the confirmed rows, how many sessions have failed, and why the last one did.
func (w *writer) progress() (committed []int, failures int, last error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.committed), w.failures, w.failure
}

// more waits for n further commits.
func (w *writer) more(ctx context.Context, n int) error {
	before, _, _ := w.progress()
	return poll.Until(ctx, 50*time.Millisecond, func() error {
		if now, _, err := w.progress(); len(now) < len(before)+n {
			return fmt.Errorf("the client committed %d of %d rows; its last error: %v", len(now)-len(before), n, err)
		}
		return nil
	})
}

// read returns all rows, each as its ID and its note.
func (w *writer) read(ctx context.Context) (rows []string, err error) {
	err = poll.Until(ctx, time.Second, func() error {
		return w.inSession(ctx, func(s *session) (err error) {
			rows, err = s.query("select id || ' ' || note from orders")
			return err
		})
	})
	return rows, err
}

// lost lists the existing and the committed rows that are missing or altered. Other rows may be
// there: a commit can succeed while its confirmation is lost.
func lost(committed []int, rows []string) []int {
	found := map[string]bool{}
	for _, row := range rows {
		found[row] = true
	}
	var due []int
	for id := range existingRows {
		due = append(due, id+1)
	}
	return slices.DeleteFunc(append(due, committed...), func(id int) bool { return found[fmt.Sprint(id, " ", note(id))] })
}
