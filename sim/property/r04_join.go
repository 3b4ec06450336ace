package property

import (
	"fmt"
	"time"

	"srr/sim/host"
	"srr/sim/script"
)

// joining is R4 for a joining node: it starts nothing until its view has been stable for a second, and so nothing
// within its first second.
type joining struct{ *truth }

// joinsFor is that second, by the fastest clock.
var joinsFor = script.Shortest(time.Second)

func (p *joining) see(e *host.Effect) string {
	name := startBegins(e)
	since := e.Host.Router.ListenedSince()
	if name == "" || e.At >= since+joinsFor || p.stoodStill(e.Host) {
		return ""
	}
	return fmt.Sprintf("%s starts %s, %.3f s after its medium came", e.Host.Name, name, (e.At - since).Seconds())
}
