package console

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"srr/internal/api"
	"srr/internal/config/document"
)

// historyLength is the number of revisions that the history shows by default.
const historyLength = 50

type historyData struct {
	Head      string // the ID
	Revisions []api.Revision
	Branches  []branch // nil: the history has not diverged
	More      int      // the limit that shows older revisions; 0: there are none
}

// branch is the latest revision of a branch, and the commands that keep it.
type branch struct {
	api.RevisionRef
	Keep []verbLink
}

func (s *Server) revisions(v *visit, limit int) ([]api.Revision, error) {
	return limited(s, v, func(ctx context.Context) ([]api.Revision, error) { return s.srrd.SharedHistory(ctx, limit) })
}

// headOf returns the ID of this node's latest revision. The snapshot may be older than the list.
func headOf(all []api.Revision) string {
	if i := slices.IndexFunc(all, func(r api.Revision) bool { return r.State == "" }); i >= 0 {
		return all[i].ID
	}
	return ""
}

func (s *Server) documents(v *visit) (api.Documents, error) {
	return limited(s, v, func(ctx context.Context) (api.Documents, error) { return s.srrd.SharedDocuments(ctx, "") })
}

func (s *Server) diff(v *visit, from, to string) ([]documentDiff, error) {
	diff, err := limited(s, v, func(ctx context.Context) ([]api.DocumentDiff, error) { return s.srrd.SharedDiff(ctx, from, to) })
	return documentDiffs(diff), err
}

func (s *Server) history(v *visit) (page, error) {
	if err := s.requireSharedEdit(v); err != nil {
		return page{}, err
	}
	all, err := s.revisions(v, 0) // A short branch may end far down the list.
	if err != nil {
		return page{}, err
	}
	limit, _ := strconv.Atoi(v.r.URL.Query().Get("limit"))
	limit = min(max(limit, historyLength), len(all))
	d := historyData{Head: headOf(all), Revisions: all[:limit]}
	if limit < len(all) {
		d.More = 4 * limit
	}
	for _, tip := range v.snap.Shared.Branches {
		b := branch{RevisionRef: tip}
		i := slices.IndexFunc(all, func(r api.Revision) bool { return r.ID == tip.ID })
		for _, m := range v.snap.Shared.Members {
			if i >= 0 && !m.Witness && slices.Contains(all[i].Heads, m.Name) {
				b.Keep = append(b.Keep, verbLink{Title: "Keep the branch of " + m.Name + " …", Path: changePath(api.SharedResolve, m.Name)})
			}
		}
		d.Branches = append(d.Branches, b)
	}
	return page{Title: "History", Name: "history", Data: d, Help: "shared"}, nil
}

type revisionData struct {
	api.Revision
	Verbs    []verbLink
	Diffs    []documentDiff
	FromHead []documentDiff // of a revision on another branch
}

func (s *Server) revision(v *visit) (page, error) {
	if err := s.requireSharedEdit(v); err != nil {
		return page{}, err
	}
	all, err := s.revisions(v, 0)
	if err != nil {
		return page{}, err
	}
	i := slices.IndexFunc(all, func(r api.Revision) bool { return r.ID == v.r.PathValue("id") })
	if i < 0 {
		return page{}, errNoPage
	}
	d, head := revisionData{Revision: all[i]}, headOf(all)
	if d.State != "quarantined" { // Its documents were not accepted.
		d.Diffs, err = s.diff(v, d.ID, "")
		if err != nil {
			return page{}, err
		}
		if d.ID != head && d.State != "branch" {
			d.Verbs = []verbLink{{Title: "Roll back to this revision …", Path: changePath(api.SharedRollback, d.ID)}}
		}
	}
	if d.State == "branch" {
		d.FromHead, err = s.diff(v, head, d.ID)
	}
	return page{Title: "Revision " + strconv.FormatUint(d.Number, 10), Name: "revision", Data: d, Help: "shared"}, err
}

// definitionRow is one shared document.
type definitionRow struct {
	Title, Path string
	Overridden  []string // the members whose files override it
	Verbs       []verbLink
}

// definitions lists all shared documents: also groups, the settings, and services that no node runs.
func (s *Server) definitions(v *visit) (page, error) {
	if err := s.requireSharedEdit(v); err != nil {
		return page{}, err
	}
	all, err := s.documents(v)
	var rows []definitionRow
	for _, doc := range all.Documents {
		row := definitionRow{Title: documentTitle(doc.Name), Path: changePath(api.SharedApply, doc.Name), Verbs: documentLinks(doc.Name)}
		for _, m := range v.snap.Shared.Members {
			if slices.Contains(m.Local, doc.Name) {
				row.Overridden = append(row.Overridden, m.Name)
			}
		}
		rows = append(rows, row)
	}
	return page{Title: "Shared definitions", Name: "definitions", Data: rows, Help: "shared"}, err
}

func documentLinks(name string) (links []verbLink) {
	if strings.Contains(name, "/") { // The settings have no name.
		links = append(links, verbLink{Title: "Rename …", Path: changePath(api.SharedRename, name)})
	}
	return append(links, verbLink{Title: "Remove …", Path: changePath(api.SharedRemove, name), Risky: true})
}

// documentTitle is "web" for service/web, and "group shop" for group/shop.
func documentTitle(name string) string {
	return strings.Replace(strings.TrimPrefix(name, document.ServicePrefix), "/", " ", 1)
}

// shortID is the prefix of a revision's ID that is shown.
func shortID(id string) string { return id[:min(len(id), 8)] }

// documentDiff is the change of one definition.
type documentDiff struct {
	Title string
	Lines []diffLine
}

func documentDiffs(diff []api.DocumentDiff) (out []documentDiff) {
	for _, doc := range diff {
		out = append(out, documentDiff{documentTitle(doc.Name), diffLines(doc.Old, doc.New)})
	}
	return out
}
