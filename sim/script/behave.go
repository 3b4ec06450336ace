package script

import (
	"fmt"

	"srr/internal/service"
	"srr/sim/host"
)

func (w *World) behave(l Line) error {
	h := w.byName[l.Words[1]]
	if h == nil {
		return fmt.Errorf("no host %q", l.Words[1])
	}
	p, err := service.ParsePrimitive(l.Words[3])
	if err != nil {
		return err
	}
	how := host.Behaviour(l.Words[4])
	if how == "unknown" {
		how = host.CannotRun
	}
	if how == host.Lies {
		w.breaks(HonestStop, l.Words[1]+" "+l.Words[2])
		w.lied[place{h, l.Words[2]}] = true
	}
	return h.Behave(l.Words[2], p, how)
}

func (w *World) behaveCheck(l Line) error {
	how := l.Words[3]
	switch how {
	case "up":
		how = string(host.Works)
	case "unknown":
		how = string(host.CannotRun)
	}
	return w.behave(Line{Words: []string{"behave", l.Words[1], l.Words[2], "check", how}})
}

// stray starts a service without srrd, or ends such processes.
func stray(_ *World, h *host.Host, l Line) error {
	switch {
	case len(l.Words) == 3:
		h.StartOutside(l.Words[2])
	case l.Words[3] == "ends":
		h.EndStray(l.Words[2])
	default:
		return fmt.Errorf("usage: stray HOST SERVICE [ends]")
	}
	return nil
}

// probe makes the probes of a service fail on a machine.
func probe(_ *World, h *host.Host, l Line) error {
	if l.Words[3] != "fail" && l.Words[3] != "ok" {
		return fmt.Errorf("usage: probe HOST SERVICE fail|ok")
	}
	h.FailProbes(l.Words[2], l.Words[3] == "fail")
	return nil
}

// address lets the kernel of a machine refuse the addresses of a service.
func address(_ *World, h *host.Host, l Line) error {
	if l.Words[3] != "refused" && l.Words[3] != "ok" {
		return fmt.Errorf("usage: address HOST SERVICE refused|ok")
	}
	return h.RefuseAddress(l.Words[2], l.Words[3] == "refused")
}

// configure changes the preference or the anycast minimum of a service on one machine, by reload.
func (w *World) configure(l Line) error {
	h := w.byName[l.Words[1]]
	if h == nil || len(l.Options) != 1 || l.Options[0].Key != "pref" && l.Options[0].Key != "anycast" {
		return fmt.Errorf("usage: configure HOST SERVICE pref=NUMBER|anycast=MIN")
	}
	n, err := number(l.Options[0].Value)
	if err != nil {
		return err
	}
	for _, d := range w.services {
		switch {
		case d.spec.Name != l.Words[2] && d.spec.Group != l.Words[2]:
		case l.Options[0].Key == "pref":
			d.preference[h.Name] = n
		default:
			d.anycast[h.Name] = n
			w.anycast.services[d.spec.Name], w.anycast.switched[place{h, d.spec.Name}] = true, w.Queue.Now()
		}
	}
	h.Reconfigure(w.specs(h.Name))
	return nil
}
