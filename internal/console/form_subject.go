package console

import (
	"cmp"

	"srr/internal/api"
	"srr/internal/api/command"
)

// formSubject is what a form shows of the object of its command.
type formSubject struct {
	target           command.Target
	Heading, Subject string
	Back             string // the path of the object

	Members []memberView // of a unit
	Group   *groupMark
	Disk    *diskView

	At      *api.Node // the node that must run the command, if that matters
	AtOther bool      // At is not this node, so the request is forwarded
	// Primary is another node that has to take an administrator's command, and There the form on its console, if it
	// has one. Such a command is never forwarded (backend/auth.go): with a stolen node key it could destroy the data on
	// other nodes.
	Primary *api.Node
	There   string
}

// findSubject looks up the object of the command, and the node at, which is to run it.
func (d *commandForm) findSubject(v *visit, at string) (err error) {
	d.target.Snapshot, d.Heading = &v.snap, d.Title
	if at != "" && d.Page == verbPage {
		d.At, err = v.snap.FindNode(at)
		if err != nil {
			return err
		}
		d.AtOther = !d.At.Self
		d.Hidden = append(d.Hidden, hiddenField{"at", d.At.RouterID.String()})
	}
	switch d.Scope {
	case command.ForUnit:
		return d.findUnit(v)
	case command.ForInstance, command.ForService:
		return d.findInstance(v)
	case command.ForNode:
		return d.findNode(v)
	case command.ForDisk:
		return d.findDisk(v)
	case command.ForQuorum:
		d.Back = "/nodes#quorum"
		if v.snap.Quorum == nil {
			return invalid("no voters are configured on " + v.snap.Node)
		}
	case command.ForMember, command.ForCluster:
		d.describeShared("/members")
	case command.ForDefinition:
		d.describeShared("/configuration")
	case command.ForHistory:
		d.describeShared("/history")
	}
	return nil
}

func (d *commandForm) findUnit(v *visit) error {
	key, err := v.snap.FindUnit(d.values.Get("unit"))
	if err != nil {
		return err
	}
	u := v.snap.Unit(key)
	if u == nil {
		return errNoPage
	}
	d.target.Unit = u
	d.Subject, d.Back = u.Title(), unitPath(u.Word())
	d.Members = unitViewOf(v, u, whereByName(&v.snap)).Members
	if u.Group {
		d.Group = groupMarks(&v.snap)[u.Name]
	}
	return nil
}

func (d *commandForm) findInstance(v *visit) error {
	svc, err := v.snap.FindService(cmp.Or(d.values.Get("service"), d.values.Get("unit")))
	if err != nil {
		return err
	}
	d.target.Service = svc
	d.Subject, d.Back = svc.Name, unitPath(unitWord(svc.Unit()))
	if d.At != nil && d.Scope == command.ForInstance {
		d.Subject += " on " + d.At.Title()
		d.Back = instancePath(svc.Name, &api.Instance{RouterID: d.At.RouterID})
	}
	return nil
}

func (d *commandForm) findNode(v *visit) error {
	switch {
	case d.values.Has("node"): // The command is about another node than the one that runs it.
		n, err := v.snap.FindNode(d.values.Get("node"))
		if err != nil {
			return err
		}
		d.Subject, d.Back = "node "+n.Title(), "/nodes"
	case d.At != nil:
		d.Subject, d.Back = "node "+d.At.Title(), "/nodes/"+d.At.RouterID.String()
	default:
		d.Subject, d.Back = "node "+v.snap.Node, "/nodes/"+v.snap.RouterID.String()
	}
	return nil
}

func (d *commandForm) findDisk(v *visit) error {
	svc, err := v.snap.FindService(d.values.Get("service"))
	if err != nil {
		return err
	}
	if svc.Mirror == nil {
		return invalid(svc.Name + " is not a mirrored disk of " + v.snap.Node + "; use the console of a node that has a replica")
	}
	d.target.Service = svc
	d.Disk = diskOf(v, svc)
	d.Subject, d.Back = svc.Name, d.Disk.Path
	return nil
}

// describeShared names the subject of a shared change. srrd looks it up.
func (d *commandForm) describeShared(back string) {
	d.Back = back
	for i := range d.Params {
		switch p := &d.Params[i]; {
		case !p.Subject:
		case p.Kind == command.Revision:
			d.Subject = shortID(d.values.Get(p.Name))
		default:
			d.Subject = documentTitle(d.values.Get(p.Name))
		}
	}
	if d.Editor != nil && d.Subject == "" {
		d.Heading = "New service"
	}
}

// findPrimary notes if a disk runs on another node, which has to take the command.
func (s *Server) findPrimary(v *visit, d *commandForm) (err error) {
	if d.Runs != command.OnPrimary {
		return nil
	}
	on := d.target.Service.Running()
	if len(on) != 1 || on[0].RouterID == v.snap.RouterID {
		return nil
	}
	d.Primary, err = v.snap.FindNode(on[0].RouterID.String())
	if err != nil {
		return err
	}
	if d.Primary.Console != "" {
		address, _ := s.names.page(d.Primary)
		d.There = address + formLink(d.Form, d.values, 0).Path
	}
	return nil
}
