package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/config/document"
)

// maxDefinitions is the size of the largest request that a server accepts.
const maxDefinitions = 16 << 20

// readDefinitions reads files, the *.yaml files of directories, and standard input for "-".
func (a *app) readDefinitions(given []string) (files []api.SharedFile, err error) {
	left := int64(maxDefinitions)
	for _, arg := range given {
		paths, err := definitionPaths(arg)
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			f, err := a.readDefinition(path, left)
			if err != nil {
				return nil, err
			}
			files, left = append(files, f), left-int64(len(f.Text))
		}
	}
	return files, nil
}

func definitionPaths(arg string) (paths []string, err error) {
	if info, err := os.Stat(arg); arg == "-" || err != nil || !info.IsDir() {
		return []string{arg}, nil
	}
	entries, err := os.ReadDir(arg)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch path := filepath.Join(arg, e.Name()); {
		case strings.HasPrefix(e.Name(), "."):
		case filepath.Ext(path) == ".yaml":
			paths = append(paths, path)
		case slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(path))): // If it were skipped, --prune would remove its services.
			return nil, fmt.Errorf("%s: rename it to end in .yaml", path)
		}
	}
	if paths == nil {
		return nil, fmt.Errorf("%s has no *.yaml files", arg)
	}
	return paths, nil
}

func (a *app) readDefinition(path string, limit int64) (api.SharedFile, error) {
	name := path
	if path == "-" {
		name = "stdin.yaml"
	}
	text, err := a.readText(path, limit)
	if errors.Is(err, errTooLarge) {
		err = fmt.Errorf("%s: the files exceed %d MiB; apply them in several steps", name, maxDefinitions>>20)
	}
	return api.SharedFile{Name: name, Text: text}, err
}

func (a *app) configExport() *cobra.Command {
	cmd := &cobra.Command{
		Use: "export DIR [--revision REV]", Short: "Write the shared definitions to files",
		Long: `Writes one file for each definition, readable only by you. If one of the files exists,
nothing is written. The files are valid for config apply. To leave the shared
configuration, put them into conf.d, except for cluster.settings.yaml, whose sections
belong in srr.yaml.`,
		Example: "  srrctl config export services/",
		Args:    args("DIR"), ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
	}
	revision := a.revisionFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		all, err := a.client.SharedDocuments(cmd.Context(), *revision)
		if err != nil && cmd.Context().Err() != nil {
			return errors.New("interrupted; nothing was written")
		} else if err != nil {
			return err
		}
		docs := map[string]string{}
		for _, d := range all.Documents {
			docs[d.Name] = d.Text
		}
		if err := os.MkdirAll(given[0], 0o700); err != nil {
			return err
		}
		files, written := document.Export(docs), []string(nil)
		for _, name := range slices.Sorted(maps.Keys(files)) {
			path := filepath.Join(given[0], name) // Export's names have no slashes.
			if err := createPrivate(path, []byte(files[name])); err != nil {
				for _, path := range written {
					err = errors.Join(err, os.Remove(path))
				}
				return err
			}
			written = append(written, path)
		}
		return a.printReply(api.Reply{Text: fmt.Sprintf("wrote revision %d to %s: %s", all.Revision.Number, given[0], plural(len(written), "file"))})
	}
	return cmd
}

// createPrivate writes a new file that only its owner can read.
func createPrivate(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s exists, and is not overwritten; nothing was written", path)
	} else if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
