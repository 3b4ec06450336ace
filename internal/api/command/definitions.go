package command

import (
	"errors"

	"srr/internal/api"
)

// definitionCommands change the definitions of a shared cluster.
var definitionCommands = []*Spec{
	{
		Words: "config apply", Request: &api.SharedChange{Do: api.SharedApply},
		Help: Help{
			Usage: "FILE|DIR|- ... [--prune]",
			Short: "Add or change definitions from files",
			Long: `Shares the services, groups and settings (access, notify, fencing, join) that the files define,
in one revision. DIR stands for its *.yaml files, and - for standard input. Applying the
same files again changes nothing.`,
			Example: `  srrctl config apply web.yaml
  srrctl config apply services/ --prune --yes -o json | jq .changed
  srrctl config apply web.yaml --down n2`,
		},
		Params: []Param{
			{Name: "files", Kind: File, List: true, Arg: "FILE"},
			{Name: "prune", Kind: Switch, Flag: "prune", Usage: "remove the shared definitions that the files lack"},
			{Name: "document", Kind: Document, Subject: true}, // the one in the editor; missing: a new service
		},
		Forms: []Form{{Title: "Change", Submit: "Apply on all nodes", Scope: ForDefinition}},
	},
	{
		Words: "config remove", Request: &api.SharedChange{Do: api.SharedRemove},
		Help: Help{
			Usage: "NAME...",
			Short: "Remove services or groups",
			Long: `Stops the services and removes their definitions from all servers. Removing a group
removes its members. The replicas of a mirrored disk keep their data.`,
			Example: "  srrctl config remove web",
		},
		Params: []Param{{Name: "names", Kind: Document, List: true, Arg: "NAME", Subject: true}},
		Forms: []Form{{
			Title: "Remove", Submit: "Remove from all nodes", Risky: true,
			Effect: "A service is stopped before its definition is removed. A group is removed with its services. No disk is erased.",
			Scope:  ForDefinition,
		}},
	},
	{
		Words: "config import", Request: &api.SharedChange{Do: api.SharedImport},
		Help: Help{
			Usage: "[NAME...]",
			Short: "Share services that local files define",
			Long: `Shares services from the servers' own files, with their groups; without NAME, all of
them. Nothing restarts. A local definition stays in force until you delete it and reload.`,
			Example: "  srrctl config import web",
		},
		Params: []Param{{Name: "names", Kind: Service, List: true, Arg: "[NAME]", Subject: true, Required: true}},
		Forms: []Form{{
			Title: "Share", Submit: "Share with all nodes",
			Effect: "Copies the definition from the servers' files into the shared configuration.",
			Scope:  ForDefinition,
		}},
	},
	{
		Words: "config rename", Request: &api.SharedChange{Do: api.SharedRename},
		Help: Help{
			Usage: "OLD NEW",
			Short: "Rename a service or group",
			Long: `Renames a service or group, and updates the definitions that refer to it. A service keeps
its lease, its epoch and its mirrored disk. It is stopped and started again, also with overlap.`,
			Example: "  srrctl config rename web shop",
		},
		Params: []Param{
			{Name: "names", Kind: Document, Arg: "OLD", Subject: true},
			{Name: "name", Arg: "NEW", Label: "New name"},
		},
		Forms: []Form{{
			Title: "Rename", Submit: "Rename on all nodes",
			Effect: "References in other services are updated. A renamed service keeps its lease and its replicas.",
			Scope:  ForDefinition,
		}},
	},
	{
		Words: "config rollback", Request: &api.SharedChange{Do: api.SharedRollback},
		Help: Help{
			Usage: "REV [NAME...]",
			Short: "Return to the definitions of an earlier revision",
			Long: `Commits a new revision with the definitions that were in force after REV: all of them, or
only the named ones. Members, voters and certificates do not change, and the definitions
follow later changes of the members.`,
			Example: `  srrctl config rollback 40
  srrctl config rollback 40 web`,
		},
		Params: []Param{
			{Name: "revision", Kind: Revision, Arg: "REV", Subject: true},
			{Name: "names", Kind: Document, List: true, Arg: "[NAME]"},
		},
		Check: needs("revision", "rollback needs REV; srrctl config history lists the revisions"),
		Forms: []Form{{
			Title: "Roll back to revision", Submit: "Roll back on all nodes",
			Effect: "Restores all definitions of that revision, as a new revision. Members, voters and certificates stay as they are.",
			Scope:  ForHistory,
		}},
	},
	{
		Words: "config resolve", Request: &api.SharedChange{Do: api.SharedResolve},
		Help: Help{
			Usage: "--keep NODE",
			Short: "End a conflict between branches of the history",
			Long: `If changes were committed on both sides of a partition, the history has branches, and no
definition can be changed. This command makes all servers follow the branch of NODE. The
other branches stay readable, so that you can apply their changes again.

With --down, it also lets a server continue from the definitions that it has, if those of
the latest revisions are lost with other servers.`,
			Example: "  srrctl config resolve --keep n1",
		},
		Params: []Param{{Name: "node", Kind: Member, Subject: true, Required: true, Flag: "keep", Usage: "the `NODE` whose branch is kept"}},
		Check:  needs("node", "resolve needs --keep NODE; srrctl config history shows the branch of each server"),
		Forms: []Form{{
			Title: "Keep the branch of", Submit: "Resolve the conflict", Risky: true,
			Effect: "All servers switch to the definitions of this server. The other branches stay in the history, so you can apply their changes again.",
			Scope:  ForHistory,
		}},
	},
}

// needs checks that a parameter is not empty.
func needs(name, otherwise string) func(Values) error {
	return func(v Values) error {
		if v.Get(name) == "" {
			return errors.New(otherwise)
		}
		return nil
	}
}
