package web

import (
	"net/url"
	"path"
	"strings"

	"srr/internal/api"
)

// changeCommand is the form of one api.SharedChange.
type changeCommand struct {
	title   string // followed by the subject
	Does    string
	Confirm string // the label of the button that commits
	Risky   bool
	Back    string
	fields  []adminField
	// immediate: the subject is all the input, so the page opens with the preview.
	immediate bool
	// fill completes the change from the subject, the text and the fields.
	fill func(c *api.SharedChange, d *changeData) error
}

var (
	routerIDField = adminField{Name: "router-id", Label: "Router ID", Hint: "Only if it differs from the address, as it may with OSPF."}
	replicasField = adminField{Name: "replicas", Label: "Replicas", Hint: "SERVICE=DEVICE for each mirrored disk that gets a replica on the new server, separated by spaces."}
)

// changeCommands are keyed by api.SharedChange.Do.
var changeCommands = map[string]*changeCommand{
	api.SharedApply: {
		title: "Change", Confirm: "Apply on all nodes", Back: "/configuration",
		fill: func(c *api.SharedChange, d *changeData) error {
			if strings.TrimSpace(d.Text) == "" {
				return invalid("the definition is empty; to remove it, use Remove")
			}
			name := d.Subject
			if name == "" {
				name = "new"
			}
			c.Files = []api.SharedFile{{Name: path.Base(name) + ".yaml", Text: d.Text}}
			return nil
		},
	},
	api.SharedRemove: {
		title: "Remove", Confirm: "Remove from all nodes", Risky: true, Back: "/configuration", immediate: true, fill: fillName,
		Does: "A service is stopped before its definition is removed. A group is removed with its services. No disk is erased.",
	},
	api.SharedImport: {
		title: "Share", Confirm: "Share with all nodes", Back: "/configuration", immediate: true, fill: fillName,
		Does: "Copies the definition from the servers' files into the shared configuration.",
	},
	api.SharedRename: {
		title: "Rename", Confirm: "Rename on all nodes", Back: "/configuration",
		Does:   "References in other services are updated. A renamed service keeps its lease and its replicas.",
		fields: []adminField{{Name: "name", Label: "New name", Required: true}},
		fill: func(c *api.SharedChange, d *changeData) error {
			c.Names = []string{d.Subject, d.value("name")}
			return nil
		},
	},
	api.SharedRollback: {
		title: "Roll back to revision", Confirm: "Roll back on all nodes", Back: "/history", immediate: true,
		Does: "Restores all definitions of that revision, as a new revision. Members, voters and certificates stay as they are.",
		fill: func(c *api.SharedChange, d *changeData) error {
			c.Revision = d.Subject
			return nil
		},
	},
	api.SharedResolve: {
		title: "Keep the branch of", Confirm: "Resolve the conflict", Risky: true, Back: "/history", immediate: true, fill: fillMember,
		Does: "All servers switch to the definitions of this server. The other branches stay in the history, so you can apply their changes again.",
	},
	api.SharedAddNode: {
		title: "Add a member", Confirm: "Add the member", Back: "/members", fill: fillMember,
		Does: "Creates a vacancy, and shows the command with which the new host joins.",
		fields: []adminField{
			{Name: "name", Label: "Name", Required: true},
			{Name: "address", Label: "IP address", Required: true},
			{Name: "witness", Label: "Witness: it votes, and runs no services", Checkbox: true},
			routerIDField, replicasField,
		},
	},
	api.SharedReplaceNode: {
		title: "Replace", Confirm: "Replace the member", Risky: true, Back: "/members", fill: fillMember,
		Does: "A new host inherits the member's vote, per-node values and replicas. The keys of the old host are revoked.",
		fields: []adminField{
			{Name: "name", Label: "New name", Hint: "Leave the name and the address empty to keep both."},
			{Name: "address", Label: "New IP address"},
			routerIDField, replicasField,
			{Name: "keep-devices", Label: "The reinstalled host still has the devices with its replicas", Checkbox: true},
		},
	},
	api.SharedAddressNode: {
		title: "Change the address of", Confirm: "Change the address", Risky: true, Back: "/members",
		Does:   "The member keeps its keys, vote and replicas, and nothing restarts. Its host must already have the new address.",
		fields: []adminField{{Name: "address", Label: "New IP address", Required: true}},
		fill: func(c *api.SharedChange, d *changeData) error {
			c.Addresses = []string{d.Subject + "=" + d.value("address")}
			return nil
		},
	},
	api.SharedRemoveNode: {
		title: "Remove", Confirm: "Remove the member", Risky: true, Back: "/members", fill: fillMember,
		Does: "The member gives up its services, replicas and vote, and its keys are revoked.",
		fields: []adminField{
			{Name: "compromised", Label: "It is compromised: revoke it at once, even if that loses the quorum or a replica, and rotate the CA", Checkbox: true},
		},
	},
}

func fillName(c *api.SharedChange, d *changeData) error {
	c.Names = []string{d.Subject}
	return nil
}

func fillMember(c *api.SharedChange, d *changeData) error {
	c.Node, c.RouterID = d.Subject, d.value("router-id")
	c.Witness, c.Compromised = d.value("witness") != "", d.value("compromised") != ""
	c.KeepDevices = d.value("keep-devices") != ""
	switch name, address := d.value("name"), d.value("address"); {
	case name != "" && address != "":
		c.New = name + "=" + address
	case name != "" || address != "":
		return invalid("give both the name and the address, or neither")
	}
	for pair := range strings.FieldsSeq(d.value("replicas")) {
		service, device, _ := strings.Cut(pair, "=")
		if service == "" || device == "" || c.Replicas[service] != "" {
			return invalid("replicas: write SERVICE=DEVICE, once for each mirrored disk")
		}
		if c.Replicas == nil {
			c.Replicas = map[string]string{}
		}
		c.Replicas[service] = device
	}
	return nil
}

// changePath leads to the form of a command. The subject is a document, a revision or a member.
func changePath(do, subject string) string {
	q := url.Values{"do": {do}}
	if subject != "" {
		q.Set("subject", subject)
	}
	return "/change?" + q.Encode()
}
