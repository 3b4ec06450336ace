package follower

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/history"
)

// promote gives the device the content of a point, and ends the following. Without force, that must be the final point of the
// request to stop. command is held.
func (p *process) promote(id, named string, force bool) error {
	if p.view != nil {
		return errViewOpen
	}
	err := p.writePoint(id, func(st *store, point history.Point) error {
		p.mu.Lock()
		final := p.stop.progress.Final
		p.mu.Unlock()
		if !force && id != final {
			return refusal{errors.New("the points have changed meanwhile; give the command again")}
		}
		p.endFeed()
		switch err := st.RollBack(id); {
		case errors.Is(err, history.ErrDamaged) || errors.Is(err, history.ErrUnreadable):
			return fmt.Errorf("nothing is promoted: %w. Name another point, or copy what is readable after srrctl follow open %s", err, id)
		case err != nil:
			return fmt.Errorf("nothing is promoted, and the command can be repeated: %w", err)
		}
		return p.update(func(s *Settings) {
			s.Promoted = cmp.Or(point.Confirmed, point.Time)
			s.PromotedPoint = id
			s.PromotedAs = named
			s.Planned = !force
			s.TookOver = time.Time{}
			s.BeginSuperseding()
		})
	})
	if err != nil {
		return err
	}
	s := p.current()
	return p.release(&s)
}

// release makes the image an ordinary replica, and erases the history, which the next write would make wrong. It can be repeated.
func (p *process) release(s *Settings) error {
	p.io.Lock()
	defer p.io.Unlock()
	p.closeStore()
	if h, err := s.Location().ReadHead(); err != nil || h.ID != s.Image || !h.Follows {
		return err
	}
	dir, err := p.home.openDirectory(s.History)
	if err != nil {
		return err
	}
	defer dir.close()
	d, err := s.Location().Open()
	if err != nil {
		return err
	}
	defer d.Close()
	if err := dir.erase(); err != nil {
		return fmt.Errorf("erase the history: %w", err)
	}
	h := d.Head()
	h.Generation++
	h.Synced = mirror.Position{}
	h.Resyncing = false
	h.Follows = false
	if err := d.SaveHead(h); err != nil {
		return err
	}
	p.log.Info("promoted", "point", s.Promoted)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status.Points = nil
	return nil
}

// stepPromoted completes a promotion that was interrupted, and ends the process when nothing is left to do.
func (p *process) stepPromoted(s *Settings) error {
	p.command.Lock()
	defer p.command.Unlock()
	if err := p.release(s); err != nil {
		return err
	}
	if !s.MustStop {
		p.exit()
	}
	return nil
}
