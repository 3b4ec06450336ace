package wizard

import (
	"bytes"
	_ "embed"
	"strconv"
	"strings"
	"text/template"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/config/sketch"
)

//go:embed srr.yaml.tmpl
var mainTemplate string

// text renders the main file. All values have been validated, and are quoted where necessary.
func (d *draft) text() ([]byte, error) {
	t := template.Must(template.New("srr.yaml").Funcs(template.FuncMap{
		"join":     func(items []string) string { return comment(strings.Join(items, ", ")) },
		"text":     sketch.Name,
		"quote":    strconv.Quote,
		"duration": config.DurationText,
	}).Parse(mainTemplate))
	var b bytes.Buffer
	if err := t.Execute(&b, d); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// StopTime is the value of quorum.stop-time. It is written only beside a tolerance, without which strict services would
// stop after 2.5 s without network.
func (*draft) StopTime() time.Duration { return tolerance.ProposedStopTime }

// comment keeps external text on one line, so that it cannot escape a YAML comment.
func comment(s string) string { return config.Clip(strings.Join(strings.Fields(s), " ")) }

// serviceText renders the file of the first service.
func (d *draft) serviceText() []byte {
	s := sketch.Service{Name: d.Service, Agent: d.Kind, Command: d.Command}
	if d.Address != "" {
		s.Addresses = []string{d.Address}
	}
	return []byte(s.Text())
}
