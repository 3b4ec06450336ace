package web

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
)

// The commands of adminCommands need an administrator, and so are never forwarded (console/auth.go): with a stolen node
// key they could destroy the data on other nodes. The form links to the console that takes them.

// adminData is the form of an adminCommand, or its result.
type adminData struct {
	*adminCommand
	target  adminTarget
	values  url.Values
	Service string
	Disk    *diskView
	Fields  []adminInput
	Command string // of srrctl
	Token   string
	Back    string
	// Elsewhere is the node that has to take the command, and There the form on its console, if it has one.
	Elsewhere *api.Node
	There     string
	Refusal   *api.Refusal
	Confirm   bool // Refusal names a risk that the user can accept
	Reply     *api.Reply
}

// adminInput is a field with its value.
type adminInput struct {
	adminField
	Value   string
	Select  bool
	Options []string
}

// adminCommandNamed is nil if there is none.
func adminCommandNamed(name string) *adminCommand {
	if i := slices.IndexFunc(adminCommands, func(c adminCommand) bool { return c.Name == name }); i >= 0 {
		return &adminCommands[i]
	}
	return nil
}

// link leads to the form, with the values that are not empty.
func (c *adminCommand) link(values url.Values) verbLink {
	q := url.Values{"command": {c.Name}}
	for name := range values {
		if value := values.Get(name); value != "" {
			q.Set(name, value)
		}
	}
	return verbLink{Title: c.Title, Path: "/admin?" + q.Encode(), Risky: c.Risky}
}

func mirrorLinks(v *visit, svc *api.Service) (links []verbLink) {
	for i := range adminCommands {
		if c := &adminCommands[i]; v.user.Role >= identity.Administrator && c.do != "" && c.applies(svc.Mirror, len(svc.Running()) > 0) {
			links = append(links, c.link(url.Values{"service": {svc.Name}}))
		}
	}
	return links
}

// quorumLinks offers recovery only without a majority, and the other changes only with one.
func quorumLinks(v *visit) (links []verbLink) {
	q := v.snap.Quorum
	for i := range adminCommands {
		if c := &adminCommands[i]; v.user.Role >= identity.Administrator && c.do == "" && q.Set > 0 && c.recovers() != q.Reached {
			links = append(links, c.link(nil))
		}
	}
	return links
}

func (c *adminCommand) recovers() bool { return c.Name == "quorum-recover" }

// adminForm changes nothing. A link may choose among the options of a field, but not set a checkbox or free text.
func (s *Server) adminForm(v *visit) (page, error) {
	d, err := s.adminPage(v, v.r.URL.Query())
	if err != nil {
		return page{}, err
	}
	return d.page(), nil
}

// adminSubmit gives the command to srrd, which authorizes and audits it.
func (s *Server) adminSubmit(v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	d, err := s.adminPage(v, v.r.PostForm)
	if err != nil {
		return page{}, err
	}
	reply, err := s.administer(v, d, strings.TrimSpace(v.r.PostForm.Get("confirmed")))
	known, fromSrrd := errors.AsType[*api.Error](err)
	_, malformed := errors.AsType[*invalidError](err)
	switch {
	case err == nil:
		d.Reply = &reply
		return page{Title: "Accepted", Name: "accepted", Data: d, Help: "admin"}, nil
	case errors.As(err, &d.Refusal):
		d.Confirm = d.Refusal.Phrase != "" || d.do == api.MirrorAccept && d.Refusal.Rule == api.MirrorAccept
	case malformed, fromSrrd && known.Kind == api.KindInvalid:
		d.Refusal = &api.Refusal{Text: err.Error()}
	default:
		return page{}, err
	}
	return d.page(), nil
}

func (d *adminData) page() page {
	return page{Title: strings.TrimSpace(d.Title + " " + d.Service), Name: "admin", Data: d, Help: "admin"}
}

func (s *Server) adminPage(v *visit, q url.Values) (*adminData, error) {
	c := adminCommandNamed(q.Get("command"))
	if c == nil {
		return nil, invalid("there is no such command")
	}
	d := &adminData{adminCommand: c, target: adminTarget{snap: &v.snap}, values: url.Values{}, Token: s.token(v.user), Back: "/nodes#quorum"}
	if d.do != "" {
		if err := s.adminDisk(v, d, q.Get("service")); err != nil {
			return nil, err
		}
	} else if v.snap.Quorum == nil {
		return nil, invalid("no voters are configured on " + v.snap.Node)
	}
	for _, f := range d.fields {
		in := adminInput{adminField: f, Value: strings.TrimSpace(q.Get(f.Name)), Select: f.options != nil}
		if in.Select {
			in.Options = f.options(&d.target)
		}
		if v.r.Method != http.MethodPost && !slices.Contains(in.Options, in.Value) && !d.readmits(f.Name, in.Value) {
			in.Value = ""
		}
		d.values.Set(f.Name, in.Value)
		d.Fields = append(d.Fields, in)
	}
	d.Command = d.commandLine()
	return d, nil
}

// readmits reports whether a field names the old voter as the new one.
func (d *adminData) readmits(field, value string) bool {
	return field == "new" && value == d.values.Get("old")
}

// adminDisk finds the disk, and the node that takes the command.
func (s *Server) adminDisk(v *visit, d *adminData, name string) error {
	svc, err := v.snap.FindService(name)
	if err != nil {
		return err
	}
	if svc.Mirror == nil {
		return invalid(svc.Name + " is not a mirrored disk of " + v.snap.Node + "; use the console of a node that has a replica")
	}
	d.target.disk, d.Service, d.Disk = svc, svc.Name, diskOf(v, svc)
	d.Back = d.Disk.Path
	if on := svc.Running(); d.onPrimary && len(on) == 1 && on[0].RouterID != v.snap.RouterID {
		if d.Elsewhere, err = v.snap.FindNode(on[0].RouterID.String()); err != nil {
			return err
		}
		if d.Elsewhere.Console != "" {
			address, _ := s.names.page(d.Elsewhere)
			d.There = address + d.link(url.Values{"service": {svc.Name}, "node": {v.r.FormValue("node")}}).Path
		}
	}
	return nil
}

// commandLine has placeholders for what is required and not yet given.
func (d *adminData) commandLine() string {
	words := []string{"srrctl", d.words, d.Service}
	for _, f := range d.Fields {
		value := f.Value
		if f.Required {
			value = cmp.Or(value, strings.ToUpper(f.Name))
		}
		switch {
		case value == "":
		case f.Checkbox:
			words = append(words, f.flag)
		case f.flag == "--":
			words = append(words, f.flag+value)
		case f.flag != "" && strings.Contains(value, " "):
			words = append(words, f.flag, strconv.Quote(value))
		default:
			words = append(words, f.flag, value)
		}
	}
	return strings.Join(strings.Fields(strings.Join(append(words, d.flag), " ")), " ")
}

// administer reads only the fields of the command, so that no other command's flag gets into it.
func (s *Server) administer(v *visit, d *adminData, confirmed string) (reply api.Reply, err error) {
	for _, f := range d.Fields {
		if f.Required && f.Value == "" {
			return reply, invalid("a required field is empty: " + f.Label)
		}
	}
	get := d.values.Get
	if d.do != "" {
		c := api.MirrorChange{
			Service: d.Service, Do: d.do, Node: get("node"), Make: get("make"), Keep: get("keep"),
			Overwrite: get("overwrite") != "", Accepted: d.do == api.MirrorAccept && confirmed != "",
		}
		if size := get("size"); size != "" {
			if c.SizeBytes, err = api.ParseSize(size); err != nil {
				return reply, invalid("size " + err.Error())
			}
		}
		return s.srrd.ChangeMirror(v.ctx, c)
	}
	c := api.VoterChange{Voters: strings.Fields(get("voters")), Old: get("old"), New: get("new")}
	if d.recovers() {
		longest, err := time.ParseDuration(cmp.Or(get("lease"), "5m"))
		if err != nil || longest <= 0 {
			return reply, invalid("the longest lease must be a duration with a unit, such as 10s")
		}
		c.Recover, c.Confirmed, c.LongestLeaseSeconds = true, confirmed, longest.Seconds()
	}
	return s.srrd.ChangeVoters(v.ctx, c)
}
