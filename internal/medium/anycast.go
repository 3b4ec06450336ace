package medium

import (
	"errors"
	"fmt"

	"srr/internal/service"
)

// MaxAnycast is the highest minimum of an anycast service.
const MaxAnycast = 255

// Anycast describes an instance of a service that runs on every node. It is zero for all other services.
type Anycast struct {
	Min   int // how many other instances must serve before this one withdraws
	Yield Yield
}

// Yield is why an anycast instance withdraws its route if enough others serve.
type Yield uint8

// The causes. The numbers are on the wire: append only.
const (
	NoYield        Yield = iota
	YieldDrained         // its node is drained, or it makes way for a new definition
	YieldUnhealthy       // its health check is down, or it died in maintenance
)

// Serving reports whether an anycast instance announces all its addresses, and is not known to be unhealthy.
func (i *Instance) Serving() bool {
	return i.Anycast.Min > 0 && i.Anycast.Yield <= YieldDrained && i.State == service.Started && i.Health != service.Down &&
		i.Flags&(Announced|Recovering|Unreached) == Announced
}

// The anycast TLV: minimum u8, yield u8. Readers ignore further bytes.
func (w *writer) anycast(a Anycast) {
	if a.Min > 0 {
		w.put(tagAnycast, []byte{byte(a.Min), byte(a.Yield)})
	}
}

func parseAnycast(v []byte) (Anycast, error) {
	if len(v) < 2 || v[0] == 0 {
		return Anycast{}, errors.New("want a minimum of at least 1 and a cause of withdrawal")
	}
	return Anycast{Min: int(v[0]), Yield: Yield(v[1])}, nil
}

func (a Anycast) check() error {
	if a != (Anycast{}) && (a.Min < 1 || a.Min > MaxAnycast) {
		return fmt.Errorf("minimum %d: want 1 to %d", a.Min, MaxAnycast)
	}
	return nil
}
