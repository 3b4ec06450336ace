package console

import (
	"slices"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/status/diagnosis"
)

// machineTable lists each server and witness once, with what it is as a node, a voter and a member.
type machineTable struct {
	Rows    []*machineRow
	Quorum  *quorumView // nil: no voters are configured
	Shared  *api.Shared // nil: the configuration is not shared
	Actions bool        // some row has commands
}

// machineRow has at least one of Node, Voter and Member.
type machineRow struct {
	ID, Name      string
	Node          *nodeRow
	Voter         *api.Voter
	Member        *api.SharedMember
	Self, Witness bool
	Level         diagnosis.Level // the worst of the three
	Verbs         []verbLink
}

// Class is the color of the row.
func (r *machineRow) Class() string { return levelClass[r.Level] }

// Responds reports whether there is evidence that a machine without a node is up.
func (r *machineRow) Responds() bool {
	if r.Voter != nil {
		return r.Voter.Responds()
	}
	return r.Member.State == api.MemberCurrent
}

// Address is the member's address, or else the voter's, or else the router ID.
func (r *machineRow) Address() string {
	switch {
	case r.Member != nil:
		return r.Member.Address
	case r.Voter != nil:
		return r.Voter.Address
	}
	return r.Node.RouterID.String()
}

func machinesOf(v *visit) *machineTable {
	t := &machineTable{Quorum: quorumOf(v), Shared: v.snap.Shared}
	for _, n := range nodeRows(&v.snap) {
		t.Rows = append(t.Rows, &machineRow{ID: n.ID, Name: n.Title(), Node: &n, Self: n.Self, Level: diagnosis.NodeLevel(n.Node)})
	}
	if t.Quorum != nil {
		for i := range t.Quorum.Voters {
			voter := &t.Quorum.Voters[i]
			if voter.IsStorage() {
				continue
			}
			r := t.row(voter.Name)
			r.Voter, r.Witness, r.Level = voter, v.snap.IsWitness(voter), max(r.Level, diagnosis.VoterLevel(voter))
		}
	}
	if t.Shared != nil {
		for i := range t.Shared.Members {
			m := &t.Shared.Members[i]
			r := t.row(m.Name)
			r.Member, r.Witness, r.Level = m, m.Witness, max(r.Level, diagnosis.MemberLevel(m))
		}
	}
	return t
}

// row returns the row of a machine, which it adds if necessary.
func (t *machineTable) row(name string) *machineRow {
	if i := slices.IndexFunc(t.Rows, func(r *machineRow) bool { return r.Name == name }); i >= 0 {
		return t.Rows[i]
	}
	r := &machineRow{ID: partID("machine", name), Name: name, Level: diagnosis.LevelGood}
	t.Rows = append(t.Rows, r)
	return r
}

// machinesData is the table with all commands for machines, the quorum and the membership.
type machinesData struct {
	*machineTable
	Edit  bool // this user may change the members here
	Verbs []verbLink
}

func (s *Server) machines(v *visit) (page, error) {
	d := machinesData{machineTable: machinesOf(v), Edit: v.snap.Shared != nil && s.mayEdit(v)}
	if s.mayEdit(v) {
		d.Verbs = offered(v, command.ForCluster, command.Target{})
	}
	for _, r := range d.Rows {
		if r.Node != nil {
			r.Verbs = offered(v, command.ForNode, command.Target{Node: r.Node.Node})
		}
		if r.Member != nil && d.Edit {
			r.Verbs = append(r.Verbs, offered(v, command.ForMember, command.Target{Member: r.Member})...)
		}
		d.Actions = d.Actions || len(r.Verbs) > 0
	}
	return page{Title: "Machines", Name: "machines", Data: d, Live: onChange, Help: "nodes"}, nil
}

// members is the same page under the URL that only a shared cluster has.
func (s *Server) members(v *visit) (page, error) {
	if v.snap.Shared == nil {
		return page{}, errNoPage
	}
	return s.machines(v)
}
