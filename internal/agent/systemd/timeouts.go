package systemd

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"srr/internal/service"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// Timeouts returns the timeouts that a unit declares for its primitives (TimeoutStartSec=, TimeoutStopSec=); 0 where it
// has systemd's default, which says nothing about the unit.
func Timeouts(ctx context.Context, unit string) ([service.NumPrimitives]time.Duration, error) {
	bus, err := ConnectTo(DialHost, "")
	if err != nil {
		return [service.NumPrimitives]time.Duration{}, err
	}
	defer bus.Close()
	return bus.timeouts(ctx, unit)
}

func (b *Bus) timeouts(ctx context.Context, unit string) (all [service.NumPrimitives]time.Duration, err error) {
	s, err := b.state(ctx, unit)
	if err != nil {
		return all, err
	}
	start, err := b.managerUSec(ctx, "DefaultTimeoutStartUSec")
	if err != nil {
		return all, err
	}
	stop, err := b.managerUSec(ctx, "DefaultTimeoutStopUSec")
	if err != nil {
		return all, err
	}
	if s.starts != start && !s.unbounded() {
		all[service.Start] = duration(s.starts)
	}
	if s.stops != stop {
		all[service.Stop] = duration(s.stops)
	}
	all[service.Restart] = max(all[service.Start], all[service.Stop])
	return all, nil
}

// unbounded reports whether a start has no timeout because the unit is a oneshot. That is their default, not an
// explicit setting.
func (s state) unbounded() bool { return s.kind == "oneshot" && s.starts == math.MaxUint64 }

// duration converts microseconds; all bits set means no limit.
func duration(usec uint64) time.Duration {
	if usec > math.MaxInt64/uint64(time.Microsecond) {
		return math.MaxInt64
	}
	return time.Duration(usec) * time.Microsecond
}

// managerUSec queries a manager property that is a time in microseconds.
func (b *Bus) managerUSec(ctx context.Context, property string) (usec uint64, err error) {
	text, err := b.property(ctx, property)
	if err != nil {
		return 0, err
	}
	_, number, _ := strings.Cut(text, " ") // "@t 90000000"
	if usec, err = strconv.ParseUint(number, 10, 64); err != nil {
		return 0, fmt.Errorf("read %s of systemd: %w", property, err)
	}
	return usec, nil
}

// property queries a manager property, in D-Bus text format.
func (b *Bus) property(ctx context.Context, name string) (text string, err error) {
	err = b.query(ctx, func(conn *sd.Conn) (err error) {
		text, err = conn.GetManagerPropertyContext(ctx, name)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("ask systemd for %s: %w", name, err)
	}
	return text, nil
}
