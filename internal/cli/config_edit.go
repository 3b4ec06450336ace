package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) configEdit() *cobra.Command {
	cmd := &cobra.Command{
		Use: "edit NAME", Short: "Change a definition in an editor",
		Long: `Opens a definition in $EDITOR (default: vi) and applies the result. $EDITOR is split at
spaces, and no shell interprets it. If your text is not committed, the command keeps the
file and prints its path. The change is refused if another user has changed the same
definition in the meantime.`,
		Example: "  srrctl config edit web",
		Args:    args("NAME"), ValidArgsFunction: upTo(1, a.completeDocuments),
	}
	o := a.changeFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		all, err := a.client.SharedDocuments(cmd.Context(), "")
		if err != nil {
			return err
		}
		doc, err := findDocument(all.Documents, given[0])
		if err != nil {
			return err
		}
		dir, err := os.MkdirTemp(a.Getenv("TMPDIR"), "srrctl-") // private, also for the editor's backup files
		if err != nil {
			return err
		}
		path := filepath.Join(dir, filepath.Base(doc.Name)+".yaml")
		if err := createPrivate(path, []byte(doc.Text)); err != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
		if err = a.runEditor(cmd.Context(), path); err == nil {
			err = a.applyEdited(cmd.Context(), doc, path, o)
		}
		committed := !o.dryRun && (err == nil || errors.Is(err, errDegraded))
		if edited, _ := os.ReadFile(path); !committed && len(edited) > 0 && string(edited) != doc.Text {
			fmt.Fprintf(a.Err, "Your text is kept; to use it: srrctl config apply %s\n", escape(path))
			return err
		}
		return cmp.Or(err, os.RemoveAll(dir)) // The directory is removed in either case.
	}
	return cmd
}

func (a *app) runEditor(ctx context.Context, path string) error {
	argv := append(strings.Fields(cmp.Or(strings.TrimSpace(a.Getenv("EDITOR")), "vi")), path)
	editor := exec.CommandContext(context.WithoutCancel(ctx), argv[0], argv[1:]...) // Ctrl-C must not kill it with unsaved text.
	editor.Stdout, editor.Stderr = a.Err, a.Err                                     // Standard output may be a pipe.
	if terminal, ok := a.In.(*os.File); ok {
		editor.Stdin = terminal
	}
	if err := editor.Run(); err != nil {
		return fmt.Errorf("run the editor %s ($EDITOR): %w; nothing was changed", argv[0], err)
	}
	return nil
}

// applyEdited applies a file, unless the definition that it was made from has changed since.
func (a *app) applyEdited(ctx context.Context, original api.Document, path string, o *changeOptions) error {
	f, err := a.readDefinition(path, maxDefinitions)
	if err != nil {
		return err
	}
	all, err := a.client.SharedDocuments(ctx, "")
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted; nothing was changed")
	} else if err != nil {
		return err
	}
	if current, _ := findDocument(all.Documents, original.Name); current != original {
		return &api.Refusal{Rule: "moved", Text: original.Name + " was changed while you were editing it; your text was not applied", Advice: "srrctl config history"}
	}
	return a.changeShared(ctx, api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{f}, Base: all.Revision.ID}, o)
}
