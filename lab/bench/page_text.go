package bench

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// The rows of the page that the README repeats.
const (
	rowPhysical   = "SRR on a LAN, physical servers"
	rowVirtual    = "SRR on a LAN, virtual machines"
	rowKeepalived = "keepalived on a LAN"
	rowPacemaker  = "Pacemaker on a LAN"
	rowOSPF       = "SRR on OSPF, virtual machines"
	rowCrash      = "nginx: crash, restarted in place"
	rowPatchDay   = "nginx, short connections"
	rowCheck      = "nginx: failed health check"
	rowDatabase   = "PostgreSQL: power loss"
	rowTuned      = "power loss, OSPF with BFD"
)

var headlines = []struct{ row, unit, text string }{
	{rowPhysical, "s", "a server with a virtual IP loses power: defaults for physical servers"},
	{rowVirtual, "s", "the same with the defaults for virtual machines"},
	{rowKeepalived, "s", "*the same with keepalived*"},
	{rowPacemaker, "s", "*the same with Pacemaker*"},
	{rowOSPF, "s", "a server loses power, and its address moves to another subnet by OSPF"},
	{rowPatchDay, "requests fail", "you patch both nginx servers under load"},
	{rowCrash, "s", "nginx crashes, and is restarted"},
	{rowCheck, "s", "nginx fails its health check with status 502, and fails over"},
	{rowDatabase, "s", "a PostgreSQL server loses power"},
	{rowTuned, "ms", "**tuned:** a server loses power, with OSPF and BFD; measured by ping"},
}

func tableRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func tableHead(cells ...string) string {
	return tableRow(cells...) + "|---|" + strings.Repeat("--:|", len(cells)-1) + "\n"
}

// publish writes a passage of the page, and derives the README's headlines from the whole page.
func publish(name, text string) error {
	page, err := replacePassage(pageFile, name, text)
	if err != nil {
		return err
	}
	_, err = replacePassage(readmeFile, "headlines", headlineTable(page))
	return err
}

// headlineTable repeats the first figure of each row, which follows the number of trials.
func headlineTable(page string) string {
	table := tableHead("what happens", "outage")
	for _, h := range headlines {
		figure := regexp.MustCompile(`\| ` + regexp.QuoteMeta(h.row) + ` \| \d+ \| ([\d.]+(?: of \d+)?)`)
		if m := figure.FindStringSubmatch(page); m != nil {
			table += tableRow(h.text, m[1]+" "+h.unit)
		}
	}
	return table
}

// replacePassage replaces the lines between <!-- name --> and <!-- /name -->, and returns the new content of the file.
func replacePassage(file, name, text string) (string, error) {
	old, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	content, found := withPassage(string(old), name, text)
	if !found {
		return "", fmt.Errorf("write %s: want the lines <!-- %s --> and <!-- /%[2]s -->", file, name)
	}
	return content, os.WriteFile(file, []byte(content), 0o644)
}

// withPassage returns a document with text between the markers of that name, if it has them.
func withPassage(document, name, text string) (_ string, found bool) {
	begin := "<!-- " + name + " -->\n"
	end := "<!-- /" + name + " -->\n"
	before, rest, _ := strings.Cut(document, begin)
	_, after, found := strings.Cut(rest, end)
	return before + begin + text + end + after, found
}
