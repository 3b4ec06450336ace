package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
)

// This file has the builders of the config commands.

func applyFiles(files []api.SharedFile, prune bool) builder {
	return func(v *sharedconfig.View, x *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		c := &sharedconfig.Change{Documents: map[string]string{}, Origins: map[string]sharedconfig.Origin{}}
		for _, f := range files {
			docs, origins, err := config.Split(f.Name, f.Text)
			if problems, ok := errors.AsType[config.Problems](err); ok {
				return nil, &api.Refusal{Rule: "configuration", Text: "the file has errors; nothing was changed on any node", List: problemTexts(problems)}
			} else if err != nil {
				return nil, refuse("configuration", "", "%v", err)
			}
			for name, text := range docs {
				if first, twice := c.Origins[name]; twice {
					return nil, refuse("configuration", "keep one of them", "%s is defined twice: at %s and at %s", name, config.Position(first), origins[name])
				}
				c.Documents[name] = text
			}
			for name, at := range origins { // also those of the sections of the settings
				c.Origins[name] = sharedconfig.Origin(at)
			}
		}
		if len(c.Documents) == 0 {
			return nil, refuse("configuration", "srrctl config remove NAME removes a service", "the files define nothing")
		}
		for name := range v.Documents {
			if _, defined := c.Documents[name]; prune && !defined {
				c.Documents[name] = ""
			}
		}
		a := newAdaptation(v, x, c.Documents)
		a.followRenames()
		a.keepIDs()
		a.followMembers()
		result.Warnings = a.warnings()
		c.Summary = summary(v.Documents, c.Documents)
		return c, nil
	}
}

// summary describes changed documents in one line: "add web; change db and group/shop".
func summary(before, changes map[string]string) string {
	byVerb := map[string][]string{}
	for _, doc := range slices.Sorted(maps.Keys(changes)) {
		verb := "change"
		switch text := changes[doc]; {
		case text == before[doc]:
			continue
		case text == "":
			verb = "remove"
		case before[doc] == "":
			verb = "add"
		}
		byVerb[verb] = append(byVerb[verb], strings.TrimPrefix(doc, document.ServicePrefix))
	}
	const named = 4
	var parts []string
	for _, verb := range slices.Sorted(maps.Keys(byVerb)) {
		names := byVerb[verb]
		part := verb + " " + strings.Join(names[:min(len(names), named)], ", ")
		if len(names) > named {
			part += fmt.Sprintf(" and %d more", len(names)-named)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "; ")
}

// findDocument resolves NAME, service/NAME, group/NAME or settings. A service comes before a group of its name.
func findDocument(docs map[string]string, word string) (string, error) {
	for _, name := range []string{document.ServicePrefix + word, document.GroupPrefix + word, word} {
		if docs[name] != "" {
			return name, nil
		}
	}
	return "", refuse("not-found", "srrctl config show lists them", "%.64q is not a shared service or group", word)
}

// removeDocuments also removes a group with its last member, and the members with their group.
func removeDocuments(words []string) builder {
	return func(v *sharedconfig.View, _ *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		c := &sharedconfig.Change{Documents: map[string]string{}}
		for _, word := range words {
			name, err := findDocument(v.Documents, word)
			if err != nil {
				return nil, err
			}
			c.Documents[name] = ""
		}
		for group, members := range groupMembers(v.Documents) {
			_, removed := c.Documents[group]
			if removed || !slices.ContainsFunc(members, func(name string) bool { _, goes := c.Documents[name]; return !goes }) {
				for _, name := range append(members, group) {
					c.Documents[name] = ""
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(c.Documents)) {
			if info, err := document.Inspect(v.Documents[name]); err == nil && info.Mirror {
				result.Effects = append(result.Effects, "the replicas of "+info.Name+" keep their data")
			}
		}
		c.Summary = summary(v.Documents, c.Documents)
		return c, nil
	}
}

// groupMembers returns the documents of the services in each group, by the name of the group's document.
func groupMembers(docs map[string]string) map[string][]string {
	members := map[string][]string{}
	for name, text := range docs {
		if strings.HasPrefix(name, document.ServicePrefix) && strings.Contains(text, "group") {
			if info, err := document.Inspect(text); err == nil && info.Group != "" {
				members[document.GroupPrefix+info.Group] = append(members[document.GroupPrefix+info.Group], name)
			}
		}
	}
	return members
}

func rename(words []string) builder {
	return func(v *sharedconfig.View, _ *situation, _ *api.SharedResult) (*sharedconfig.Change, error) {
		if len(words) != 2 {
			return nil, refuse("command", "", "a rename needs the old and the new name")
		}
		doc, err := findDocument(v.Documents, words[0])
		if err != nil {
			return nil, err
		}
		prefix, edit := document.ServicePrefix, document.RenameService
		if strings.HasPrefix(doc, document.GroupPrefix) {
			prefix, edit = document.GroupPrefix, document.RenameGroup
		}
		old, next := strings.TrimPrefix(doc, prefix), strings.TrimPrefix(words[1], prefix)
		if err := config.ValidateName(next); err != nil || old == doc {
			return nil, refuse("name", "", "%v", cmp.Or(err, errors.New("only services and groups can be renamed")))
		}
		if v.Documents[prefix+next] != "" {
			return nil, refuse("name", "choose another name, or remove that one first", "%s%s already exists", prefix, next)
		}
		c := &sharedconfig.Change{Summary: "rename " + old + " to " + next, Documents: map[string]string{}}
		for name, text := range v.Documents {
			if name != doc && (!strings.HasPrefix(name, document.ServicePrefix) || !strings.Contains(text, old)) {
				continue
			}
			c.Documents[name], err = edit(text, old, next)
			if err != nil {
				return nil, fmt.Errorf("edit %s: %w", name, err)
			}
		}
		c.Documents[prefix+next], c.Documents[doc] = c.Documents[doc], ""
		return c, nil
	}
}

// rollback restores the documents of a revision: all, or those of the named services and groups.
func rollback(word string, names []string) builder {
	return func(v *sharedconfig.View, x *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		e, err := findRevision(v, word)
		if err != nil {
			return nil, err
		}
		docs, err := v.DocumentsAt(e)
		if err != nil {
			return nil, refuse("not-found", "choose an earlier revision", "%v", err)
		}
		a := newAdaptation(v, x, docs)
		if len(names) > 0 {
			if err := a.keepOnly(names); err != nil {
				return nil, refuse("not-found", fmt.Sprintf("srrctl config show --revision %d lists its definitions", e.Number), "revision %d: %v", e.Number, err)
			}
		}
		a.followMembers()
		result.Warnings = a.warnings()
		changes := a.docs
		if len(names) == 0 {
			changes = differences(v.Documents, a.docs)
		}
		text := strings.TrimSuffix(fmt.Sprintf("roll back to revision %d: %s", e.Number, summary(v.Documents, changes)), ": ")
		return &sharedconfig.Change{Summary: text, Documents: changes}, nil
	}
}

// keepOnly reduces the documents of an earlier revision to the named ones. Services have their current names.
func (a *adaptation) keepOnly(words []string) error {
	earlier, renamed := a.inspector.catalog(a.docs), map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(earlier)) {
		if now, exists := a.current[id]; exists && now.Name != earlier[id].Name {
			a.rename(earlier[id].Name, now.Name)
			renamed[earlier[id].Name] = now.Name
		}
	}
	kept := map[string]string{}
	for _, word := range words {
		name, err := findDocument(a.docs, word)
		if err != nil && renamed[word] != "" {
			name, err = findDocument(a.docs, renamed[word])
		}
		if err != nil {
			return fmt.Errorf("there was no service or group %.64q", word)
		}
		kept[name] = a.docs[name]
	}
	a.docs = kept
	return nil
}

// differences returns the changes that lead from one set of documents to another.
func differences(from, to map[string]string) map[string]string {
	changes := map[string]string{}
	for _, docs := range []map[string]string{from, to} {
		for name := range docs {
			if from[name] != to[name] {
				changes[name] = to[name]
			}
		}
	}
	return changes
}

// importLocal shares definitions from the servers' files. They stay in force there until those files are deleted.
func (s *Shared) importLocal(ctx context.Context, words, down []string) builder {
	return func(v *sharedconfig.View, _ *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		local, err := s.replica.LocalDocuments(ctx, down)
		if err != nil {
			return nil, refuse("import", "bring that server back; with --down, the imported services do not run on it", "%v", err)
		}
		versions, all := map[string]map[string]string{}, map[string]string{} // by document, then by server
		for node, docs := range local {
			for name, text := range docs {
				if versions[name] == nil {
					versions[name] = map[string]string{}
				}
				versions[name][node], all[name] = text, text
			}
		}
		wanted, err := withGroups(all, words)
		if err != nil {
			return nil, err
		}
		c := &sharedconfig.Change{Documents: map[string]string{}, Overridden: true}
		for _, name := range wanted {
			c.Documents[name], err = document.Merge(versions[name], v.Trust.Servers())
			if err != nil {
				return nil, refuse("import", "make the definitions equal, and reload", "%s: %v", name, err)
			}
		}
		c.Summary = "import: " + summary(v.Documents, c.Documents)
		result.Effects = []string{"nothing restarts; the local definitions stay in force until you delete them and reload"}
		return c, nil
	}
}

// withGroups resolves names to documents, with whole groups. Without names it returns all.
func withGroups(docs map[string]string, words []string) (names []string, err error) {
	if len(words) == 0 {
		return slices.Collect(maps.Keys(docs)), nil
	}
	for _, word := range words {
		name, err := findDocument(docs, word)
		if err != nil {
			return nil, refuse("not-found", "srrctl services lists them", "no server defines %.64q in its files", word)
		}
		names = append(names, name)
	}
	for group, members := range groupMembers(docs) {
		members = append(members, group)
		if slices.ContainsFunc(members, func(name string) bool { return slices.Contains(names, name) }) {
			names = append(names, members...)
		}
	}
	return names, nil
}
