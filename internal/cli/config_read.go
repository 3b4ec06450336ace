package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/config/document"
)

// findDocument resolves NAME, service/NAME, group/NAME or settings. A service comes before a group of its name.
func findDocument(docs []api.Document, word string) (api.Document, error) {
	for _, name := range []string{document.ServicePrefix + word, document.GroupPrefix + word, word} {
		if i := slices.IndexFunc(docs, func(d api.Document) bool { return d.Name == name }); i >= 0 {
			return docs[i], nil
		}
	}
	return api.Document{}, &api.Refusal{
		Rule: "not-found", Text: fmt.Sprintf("%.64q is not a shared definition", word),
		Advice: "srrctl config show lists them; srrctl config apply adds one, and srrctl config import shares a local service",
	}
}

func (a *app) revisionFlag(cmd *cobra.Command) *string {
	revision := cmd.Flags().String("revision", "", "use the definitions after revision `REV` instead of the latest")
	_ = cmd.RegisterFlagCompletionFunc("revision", a.completeRevisions)
	return revision
}

func (a *app) configShow() *cobra.Command {
	cmd := &cobra.Command{
		Use: "show [NAME...] [--revision REV]", Short: "Print shared definitions",
		Long: `Prints the named definitions, or all of them, with their comments. They may contain
passwords. Control characters are escaped; export writes the exact texts.`,
		Example: `  srrctl config show web
  srrctl config show --revision 40`,
		ValidArgsFunction: a.completeDocuments,
	}
	revision := a.revisionFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		all, err := a.client.SharedDocuments(cmd.Context(), *revision)
		if err != nil {
			return err
		}
		if len(given) > 0 {
			named := make([]api.Document, len(given))
			for i, word := range given {
				named[i], err = findDocument(all.Documents, word)
				if err != nil {
					return err
				}
			}
			all.Documents = named
		}
		if a.format == formatJSON {
			return writeJSON(a.Out, all, "  ")
		}
		if len(all.Documents) == 0 {
			a.print.line(in(faint, fmt.Sprintf("# revision %d has no definitions", all.Revision.Number)))
		}
		for _, d := range all.Documents {
			if len(given) != 1 {
				a.print.line(in(faint, "--- # "+d.Name))
			}
			fmt.Fprintln(a.Out, strings.TrimSuffix(escapeLines(d.Text), "\n"))
		}
		return nil
	}
	return cmd
}

func (a *app) configHistory() *cobra.Command {
	cmd := &cobra.Command{
		Use: "history [--limit N]", Short: "List the revisions",
		Long: `Lists the revisions, newest first. ON is the server that committed a revision, and TIME is
by its clock. NOTE names the members whose latest revision it is, and marks revisions that
are not in force here: on another branch, abandoned by resolve, or quarantined because
their server was removed.`,
		Example: "  srrctl config history --limit 10",
		Args:    args(), ValidArgsFunction: cobra.NoFileCompletions,
	}
	limit := cmd.Flags().Int("limit", 0, "list only the latest `N` revisions")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		all, err := a.client.SharedHistory(cmd.Context(), *limit)
		if err != nil {
			return err
		}
		if a.format == formatJSON {
			return writeJSON(a.Out, all, "  ")
		}
		rows := [][]cell{head("REV", "ID", "TIME", "USER", "ON", "CHANGE", "NOTE")}
		for i := range all {
			r := &all[i]
			note := text(r.State)
			if len(r.Heads) > 0 {
				note.text = joinFact(r.State, "head of "+strings.Join(r.Heads, ", "))
			}
			if r.State != "" {
				note.style = yellow
			}
			rows = append(rows, []cell{
				text(strconv.FormatUint(r.Number, 10)), textf("%.8s", r.ID), text(a.print.clock(r.Time, a.Now())), text(r.User), text(r.Author), text(r.Summary), note,
			})
		}
		a.print.table(rows...)
		return nil
	}
	return cmd
}

func (a *app) configDiff() *cobra.Command {
	return &cobra.Command{
		Use: "diff REV [REV]", Short: "Show the changes of a revision, or between two",
		Long: "Prints a unified diff of the definitions: what one revision has changed, or what leads\nfrom the first revision to the second.",
		Example: `  srrctl config diff 41
  srrctl config diff 35 41`,
		Args: args("REV", "[REV]"), ValidArgsFunction: upTo(2, a.completeRevisions),
		RunE: func(cmd *cobra.Command, given []string) error {
			given = append(given, "")
			diff, err := a.client.SharedDiff(cmd.Context(), given[0], given[1])
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				return writeJSON(a.Out, diff, "  ")
			}
			for _, d := range diff {
				a.print.printDiff(d)
			}
			return nil
		},
	}
}
