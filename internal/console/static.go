package console

import (
	"embed"
	"net/http"
	"path"
)

//go:embed static
var staticFiles embed.FS

// asset is a static file. Its path contains a digest of its content, so that browsers may cache it indefinitely.
type asset struct {
	content []byte
	mime    string
}

var (
	assets     = map[string]asset{} // by file name in the path
	assetPaths = map[string]string{}
)

func init() {
	for name, mime := range map[string]string{
		"srr.css": "text/css; charset=utf-8", "srr.js": "text/javascript; charset=utf-8", "srr.svg": "image/svg+xml",
	} {
		content, err := staticFiles.ReadFile("static/" + name)
		if err != nil {
			panic("embedded file is missing: " + name)
		}
		file := digest(content) + path.Ext(name)
		assets[file], assetPaths[name] = asset{content, mime}, "/static/"+file
	}
}

func assetPath(name string) string { return assetPaths[name] }

// static serves an embedded asset; it never accesses the file system.
func (s *Server) static(w http.ResponseWriter, r *http.Request) {
	a, ok := assets[r.PathValue("file")]
	if !ok {
		s.failPage(w, r, errNoPage)
		return
	}
	a.send(w)
}

// serveAsset serves one asset by name.
func serveAsset(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { assets[path.Base(assetPath(name))].send(w) }
}

func (a asset) send(w http.ResponseWriter) {
	w.Header().Set("Content-Type", a.mime)
	w.Header().Set("Cache-Control", "private, max-age=31536000, immutable")
	_, _ = w.Write(a.content) // fails only if the client is gone
}
