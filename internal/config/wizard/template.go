package wizard

import (
	"bytes"
	_ "embed"
	"strconv"
	"strings"
	"text/template"

	"srr/internal/config"
	"srr/internal/config/sketch"
)

//go:embed srr.yaml.tmpl
var mainTemplate string

// text is the main file. Everything that goes into it was checked, and is quoted where it must be.
func (d *draft) text() ([]byte, error) {
	t := template.Must(template.New("srr.yaml").Funcs(template.FuncMap{
		"join":  func(items []string) string { return comment(strings.Join(items, ", ")) },
		"text":  sketch.Name,
		"quote": strconv.Quote,
	}).Parse(mainTemplate))
	var b bytes.Buffer
	if err := t.Execute(&b, d); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// comment keeps foreign words from ending a comment.
func comment(s string) string { return config.Clip(strings.Join(strings.Fields(s), " ")) }

// serviceText is the file of the first service.
func (d *draft) serviceText() []byte {
	s := sketch.Service{Name: d.Service, Agent: d.Kind, Command: d.Command}
	if d.Address != "" {
		s.Addresses = []string{d.Address}
	}
	return []byte(s.Text())
}
