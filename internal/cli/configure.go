package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/config/document"
)

const configureLong = `Shows what a service definition would change on each of the nodes, or why a node rejects
it. With --yes, the definition is saved and applied on all of them, provided that every
one accepts it. The definition is the content of conf.d/SERVICE.yaml, and is read from
standard input unless --file is given. Without NODE, the command applies to the node
that receives it.

Nodes do not configure each other: this command contacts each node directly, with your
certificate. It requires the administrator role, and edit: true in the console section
of each node's srr.yaml.

A service of the shared configuration is changed with srrctl config instead.`

// configureResult is one node's response to a service definition.
type configureResult struct {
	Node string `json:"node"`
	*api.Draft
	Problems []string   `json:"problems,omitempty"`
	Saved    *api.Reply `json:"saved,omitempty"`

	client *client.Client
}

func (a *app) configure() *cobra.Command {
	file, remove, yes := "", false, false
	c := &cobra.Command{
		Use: "configure SERVICE [NODE]... [--file FILE | --delete] [--yes]", Short: "Define, change or delete a service on several nodes", Long: configureLong,
		Example: `  srrctl configure web n1 n2 n3 --file web.yaml
  srrctl configure web n1 n2 n3 --file web.yaml --yes`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, given []string) error {
			if a.remote.on != "" {
				return a.usage(errors.New("administrator commands are not forwarded to other nodes: list the nodes after the service name"))
			}
			if err := a.refuseShared(cmd.Context(), given[0]); err != nil {
				return err
			}
			text, err := "", error(nil)
			if !remove {
				text, err = a.readService(file)
			}
			if err != nil {
				return err
			}
			nodes, err := a.consoles(cmd.Context(), given[1:])
			if err != nil {
				return err
			}
			defer func() {
				for _, n := range nodes {
					n.client.Close()
				}
			}()
			return a.configureOn(cmd.Context(), nodes, api.File{Service: given[0], Text: text}, yes)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "-", "`FILE` with the service definition; - is standard input")
	c.Flags().BoolVar(&remove, "delete", false, "delete the file of the service")
	c.MarkFlagsMutuallyExclusive("file", "delete")
	c.Flags().BoolVarP(&yes, "yes", "y", false, "save it")
	c.ValidArgsFunction = func(cmd *cobra.Command, given []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(given) == 0 {
			return a.completeServices(cmd, given, word)
		}
		return a.completeNodes(cmd, given, word)
	}
	return c
}

// refuseShared refuses to configure a shared service, unless local files already override it. Errors are left to the
// requests that follow.
func (a *app) refuseShared(ctx context.Context, name string) error {
	doc := document.ServicePrefix + name
	snap, err := a.client.Snapshot(ctx)
	if err != nil || snap.Shared == nil || slices.ContainsFunc(snap.Shared.Members, func(m api.SharedMember) bool { return slices.Contains(m.Local, doc) }) {
		return nil
	}
	all, _ := a.client.SharedDocuments(ctx, "")
	if !slices.ContainsFunc(all.Documents, func(d api.Document) bool { return d.Name == doc }) {
		return nil
	}
	return &api.Refusal{
		Rule: "shared", Text: name + " is a shared service, and configure changes only local files",
		Advice: "srrctl config edit " + name + ", srrctl config apply FILE, or srrctl config remove " + name,
	}
}

// maxText exceeds the largest definition that a node accepts.
const maxText = 512 << 10

func (a *app) readService(file string) (string, error) {
	text, err := a.readText(file, maxText)
	switch {
	case errors.Is(err, errTooLarge):
		return "", &api.Refusal{Rule: "configuration", Text: err.Error()} // as every node would refuse it
	case err == nil && text == "":
		return "", errors.New("the definition is empty; use --delete to delete a service")
	}
	return text, err
}

// consoles returns a client for each named node or, without names, for the responding node.
func (a *app) consoles(ctx context.Context, names []string) ([]*configureResult, error) {
	snap, err := a.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		names = []string{snap.RouterID.String()}
	}
	var all []*configureResult
	for _, name := range names {
		n, err := snap.FindNode(name)
		switch {
		case err != nil:
			return nil, err
		case n.Self:
			all = append(all, &configureResult{Node: n.Title(), client: a.client})
			continue
		case n.Console == "":
			return nil, fmt.Errorf("%s has no web console to contact; on that node, run: srrctl configure SERVICE", n.Title())
		}
		r := a.remote
		r.server, r.as = n.Console, n.RouterID.String()
		c, err := a.connectRemote(r)
		if err != nil {
			return nil, err
		}
		all = append(all, &configureResult{Node: n.Title(), client: c})
	}
	return all, nil
}

// configureOn validates the definition on each node and, with save, stores it if all of them accept it.
func (a *app) configureOn(ctx context.Context, nodes []*configureResult, f api.File, save bool) (err error) {
	for _, n := range nodes {
		d, failed := n.client.Check(ctx, f)
		n.Draft = &d
		if failed != nil {
			n.Draft, n.Problems = nil, problemsOf(failed)
		}
		if failed != nil || len(d.Blocked) > 0 {
			err = errNotAccepted
		}
	}
	for _, n := range nodes {
		if !save || err != nil {
			break
		}
		reply, failed := n.client.Save(ctx, f)
		n.Saved = &reply
		if failed != nil { // its state has changed since the check, or it is unreachable
			n.Saved, n.Problems, err = nil, problemsOf(failed), errNotAccepted
		}
	}
	if a.format == formatJSON {
		return cmp.Or(writeJSON(a.Out, nodes, "  "), err)
	}
	for _, n := range nodes {
		a.printConfigureResult(n)
	}
	if err == nil && !save {
		a.print.line(text("Nothing was changed yet; --yes saves it."))
	}
	return err
}

var errNotAccepted = &api.Refusal{Rule: "configuration", Text: "not every node accepts the definition; nothing was changed, except where reported"}

func problemsOf(err error) []string {
	if r, ok := errors.AsType[*api.Refusal](err); ok {
		if len(r.List) > 0 {
			return r.List
		}
		if r.Advice != "" {
			return []string{r.Text, r.Advice}
		}
	}
	return []string{err.Error()}
}

func (a *app) printConfigureResult(n *configureResult) {
	switch {
	case len(n.Problems) > 0:
		a.print.line(in(red, n.Node+": "), text("no"))
	case n.Saved != nil:
		a.print.line(in(green, n.Node+": "), text(n.Saved.Text))
	case len(n.Blocked) > 0:
		a.print.line(in(red, n.Node+": "), text("not possible while the service is active on that node"))
	case len(n.Live) == 0:
		a.print.line(in(green, n.Node+": "), text("no effective change"))
	default:
		a.print.line(in(green, n.Node+": "), text("yes"))
	}
	for _, p := range n.Problems {
		a.print.line(text("  " + p))
	}
	if n.Draft != nil && n.Saved == nil {
		for _, c := range append(n.Blocked, n.Live...) {
			a.print.line(text("  " + c))
		}
	}
}
