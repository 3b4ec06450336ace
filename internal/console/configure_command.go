package console

import (
	"regexp"
	"strconv"
	"strings"

	"srr/internal/api"
)

// Unless the cluster is shared, no node configures another on a user's behalf, because a compromised node could do the same. Instead srrctl contacts
// each node, with the user's own certificate.

// word matches strings that need no shell quoting.
var word = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// commandFor returns the srrctl command that submits a service's text to the other nodes, and to this one if here is
// set; "": there are no others, or the cluster is shared. An empty text deletes the service.
func commandFor(snap *api.Snapshot, service, text string, here bool) string {
	server, others := "", 0
	var nodes []string
	for i := range snap.Nodes {
		n := &snap.Nodes[i]
		if n.Self {
			server = n.Console
		} else if n.Console != "" {
			others++
		}
		if n.Console == "" || n.Self && !here {
			continue
		}
		name := n.Name
		if found, err := snap.FindNode(name); err != nil || found != n || !word.MatchString(name) {
			name = n.RouterID.String()
		}
		nodes = append(nodes, name)
	}
	if others == 0 || snap.Shared != nil || !word.MatchString(service) {
		return ""
	}
	command := "srrctl --server " + server + " configure " + service + " " + strings.Join(nodes, " ")
	if text == "" {
		return command + " --delete"
	}
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	end := "END" // the here-document's delimiter, which must not occur in the text
	for k := 2; strings.Contains("\n"+text, "\n"+end+"\n"); k++ {
		end = "END" + strconv.Itoa(k)
	}
	return command + " <<'" + end + "'\n" + text + end
}
