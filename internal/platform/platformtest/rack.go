package platformtest

// Rack is an access switch between some links and their Switch. Without its uplink, they keep their carrier and reach only
// each other.
type Rack struct {
	world  *World
	cutOff bool
}

// AddRack moves links to a new rack, whose uplink works.
func (w *World) AddRack(links ...*Link) *Rack {
	defer w.lock()()
	r := &Rack{world: w}
	for _, l := range links {
		l.rack = r
	}
	return r
}

// SetUplink breaks or repairs the uplink.
func (r *Rack) SetUplink(works bool) {
	defer r.world.lock()()
	r.cutOff = !works
}

// island returns the rack to which the frames of a link are confined; nil if they reach its switch.
func (l *Link) island() *Rack {
	if l.rack != nil && l.rack.cutOff {
		return l.rack
	}
	return nil
}
