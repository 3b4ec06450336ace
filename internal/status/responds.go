package status

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
)

// Probing is what a node knows about the probes of a service, besides the results in the records. The zero value stands
// for a service that is not probed.
type Probing struct {
	Addresses []netip.Addr
	Pinged    medium.AddressSet      // the addresses that are probed at all
	Checks    map[int]netip.AddrPort // where standbys try the service's check, by the position of the address
	Earlier   medium.Probes          // have succeeded from a standby at some time
	Witness   WitnessProbes
}

// WitnessProbes are the results of all witnesses.
type WitnessProbes struct {
	Active  bool   // a witness probes
	Fault   string // why it cannot probe some addresses
	Silent  medium.AddressSet
	Earlier medium.AddressSet // have responded at some time
}

// witnessLag is how long a witness may still report the silence from before a service started.
const witnessLag = 15 * time.Second

// outside is the evidence on the addresses of a served service.
type outside struct {
	Probing
	standbys    medium.ProbeResults // their sum
	hasStandbys bool                // that probe
	anycast     bool
	isNew       bool // it has started within witnessLag
	// lacking are the addresses that only this node's definition has. The results at their positions concern other ones.
	lacking medium.AddressSet
}

// The verdicts that nearly all services have. They are never modified.
var (
	responding = &api.Verdict{Answer: api.AnswerYes}
	notProbed  = &api.Verdict{Answer: api.AnswerNotApplicable}
)

// assessResponse sets Responds of a service that is served.
func (a *assessor) assessResponse(svc *api.Service, holders []*api.Instance, o outside) {
	if a.src.Probing == nil || !svc.Served.Yes() {
		return
	}
	if svc.Local {
		o.Probing = a.src.Probing(svc.Name)
	} else {
		o.Probing = probingOfOthers(svc, &o.standbys)
	}
	for k, address := range o.Addresses {
		o.lacking.Include(k, !slices.ContainsFunc(holders, func(i *api.Instance) bool { return mayHave(i, address) }))
	}
	o.isNew = !slices.ContainsFunc(holders, func(i *api.Instance) bool { return a.src.Now.Sub(i.Since) >= witnessLag })
	switch v := o.responds(); v.Answer {
	case api.AnswerYes:
		svc.Responds = responding
	case api.AnswerNotApplicable:
		svc.Responds = notProbed
	default:
		svc.Responds = new(v)
	}
}

// mayHave reports whether an instance has an address of this node's definition. With the same one, it may only withhold it.
func mayHave(i *api.Instance, address netip.Addr) bool {
	return !i.Differs || slices.ContainsFunc(i.Addresses, func(a api.Address) bool { return a.Address == address.String() })
}

// probingOfOthers infers the probes of a service that this node does not have from the results of its standbys. The
// ports of the checks are not known.
func probingOfOthers(svc *api.Service, results *medium.ProbeResults) (p Probing) {
	tried := results.Proven.Or(results.Answered).Or(results.Silent)
	p.Pinged = tried.Ping | tried.Check
	if p.Pinged == 0 {
		return p
	}
	p.Checks = map[int]netip.AddrPort{}
	for k, text := range svc.Addresses {
		a, _ := netip.ParseAddr(text) // it was formatted from one
		p.Addresses = append(p.Addresses, a)
		if tried.Check.Has(k) {
			p.Checks[k] = netip.AddrPortFrom(a, 0)
		}
	}
	return p
}

// responds gives the verdict api.Service.Responds, which is that of the address with the worst evidence.
func (o *outside) responds() api.Verdict {
	worst := api.Verdict{Answer: api.AnswerNotApplicable}
	for k := range o.Addresses {
		if !o.Pinged.Has(k) {
			continue
		}
		v := o.address(k)
		if v.Answer == api.AnswerNo {
			return v
		}
		if worst.Green() {
			worst = v
		}
	}
	return worst
}

func (o *outside) address(k int) api.Verdict {
	a := o.Addresses[k]
	verdict := func(answer api.Answer, cause api.Cause, format string, args ...any) api.Verdict {
		return api.Verdict{Answer: answer, Cause: cause, Reason: fmt.Sprintf(format, args...)}
	}
	check, isChecked := o.Checks[k]
	earlier := o.Earlier.Or(o.standbys.Proven)
	// A ping does not show that a port is open, and a blocked ping says nothing against a port.
	hasResponded := earlier.Check.Has(k) || !isChecked && earlier.Ping.Has(k)
	failsNow := o.standbys.Silent.Check.Has(k) || !isChecked && o.standbys.Silent.Ping.Has(k)
	w := &o.Witness
	isLostToWitness := w.Earlier.Has(k) && w.Silent.Has(k) && !o.isNew
	witnessMaySucceed := w.Active && !w.Silent.Has(k) && w.Fault == ""
	switch {
	case o.lacking.Has(k):
		return verdict(api.AnswerUnknown, api.CauseNoProber, "%s is not probed: the active node does not have it yet", a)
	case isLostToWitness:
		return verdict(api.AnswerNo, api.CauseNoAnswer, "%s no longer responds to the witness", a)
	case w.Earlier.Has(k), hasResponded && (!failsNow || o.standbys.Answered.Check.Has(k)):
		return api.Verdict{Answer: api.AnswerYes}
	case failsNow && isChecked && earlier.Or(o.standbys.Answered).Ping.Has(k):
		port := ""
		if check.Port() != 0 {
			port = fmt.Sprint(" of port ", check.Port())
		}
		return verdict(api.AnswerNo, api.CauseNeverResponded, "%s responds to pings, but the service's check%s fails from other hosts", a, port)
	case failsNow:
		return verdict(api.AnswerNo, api.CauseNeverResponded, "%s has never responded to another host", a)
	case o.hasStandbys, witnessMaySucceed, w.Active && o.isNew:
		return verdict(api.AnswerUnknown, api.CausePending, "%s has not responded to another host yet", a)
	case w.Silent.Has(k):
		return verdict(api.AnswerNo, api.CauseNeverResponded, "%s has never responded to the witness", a)
	case o.anycast:
		return verdict(api.AnswerUnknown, api.CauseNoProber, "the anycast address %s is not probed: %s", a, cmp.Or(w.Fault, "only a witness can"))
	}
	return verdict(api.AnswerUnknown, api.CauseNoProber, "%s is not probed: %s", a, cmp.Or(w.Fault, "it has no standby, and no witness probes it"))
}
