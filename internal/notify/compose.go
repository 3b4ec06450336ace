package notify

import (
	"bytes"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"slices"
	"strings"
	"time"
)

// compose formats the mail (RFC 5322). All but the body is ASCII, and untrusted text cannot inject headers.
func (x *Mail) compose(m Message) []byte {
	var b bytes.Buffer
	_, domain, _ := strings.Cut(x.From, "@")
	for _, h := range [][2]string{
		{"From", x.From},
		{"To", strings.Join(x.To, ",\r\n ")},
		{"Subject", folded(mime.QEncoding.Encode("utf-8", clean(fmt.Sprintf("[%s] %s", m.Cluster, m.Summary()))))},
		{"Date", m.At.Format(time.RFC1123Z)},
		{"Message-ID", fmt.Sprintf("<%s@%s>", m.identity(), domain)},
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"},
		{"Auto-Submitted", "auto-generated"},
	} {
		fmt.Fprintf(&b, "%s: %s\r\n", h[0], h[1])
	}
	b.WriteString("\r\n")
	q := quotedprintable.NewWriter(&b)
	_, _ = q.Write([]byte(body(m))) // writes to a buffer cannot fail
	_ = q.Close()
	return b.Bytes()
}

// folded begins a line for each encoded word (RFC 2047, section 2).
func folded(s string) string { return strings.ReplaceAll(s, "?= =?", "?=\r\n =?") }

// body formats the message as plain text.
func body(m Message) string {
	var b strings.Builder
	written := map[string]bool{}
	for i := range m.Notices {
		switch n := &m.Notices[i]; {
		case n.Incident == "":
			writeNotice(&b, "", n)
		case !written[n.Incident]:
			written[n.Incident] = true
			writeIncident(&b, n.Incident, m.Notices)
		}
	}
	if m.Lost > 0 {
		fmt.Fprintf(&b, "\n%d older notices are missing: they could not be delivered.\n", m.Lost)
	}
	fmt.Fprintf(&b, "\nReported by node %s (%s) of cluster %s.\nOn any node: srrctl status\n", m.Node, m.ID, m.Cluster)
	return b.String()
}

// writeIncident writes a headline with the worst event, and beneath it the causes and then their consequences.
func writeIncident(b *strings.Builder, incident string, all []Notice) {
	var causes, consequences []Notice
	for i := range all {
		switch n := &all[i]; {
		case n.Incident != incident:
		case n.Consequence:
			consequences = append(consequences, *n)
		default:
			causes = append(causes, *n)
		}
	}
	m := Message{Notices: slices.Concat(causes, consequences)}
	fmt.Fprintf(b, "%s: %s\n", m.Worst(), incident)
	for i := range m.Notices {
		writeNotice(b, "    ", &m.Notices[i])
	}
}

func writeNotice(b *strings.Builder, indent string, n *Notice) {
	fmt.Fprintf(b, "%s%s  %s\n", indent, n.At.UTC().Format("2006-01-02 15:04:05Z"), n)
	if n.Advice != "" {
		fmt.Fprintf(b, "%s    %s\n", indent, n.Advice)
	}
}
