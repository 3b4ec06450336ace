package journey

import (
	"fmt"
	"regexp"
	"time"

	"srr/lab/manual"
)

// The tolerances of guests. An emulated CPU that shares its host with other work stalls for seconds, as during mkfs.
const (
	guestTolerance = 5 * time.Second
	// restartTolerance is for journeys that restart srrd on the primary, which must end before its strict services stop.
	restartTolerance = 15 * time.Second
)

// pageTolerance matches the flag and the key with the value that the manual recommends.
var pageTolerance = regexp.MustCompile(`(?m)(--tolerance |^tolerance: )[23]s\b`)

// setTolerance replaces the tolerance in the steps of a page. Members that join inherit it.
func setTolerance(sections []manual.Section, tolerance time.Duration) error {
	found := false
	for _, section := range sections {
		for i, step := range section.Steps {
			found = found || pageTolerance.MatchString(step.Text)
			section.Steps[i].Text = pageTolerance.ReplaceAllString(step.Text, "${1}"+tolerance.String())
		}
	}
	if !found {
		return fmt.Errorf("no step of the tutorial matches %s: restore it, or change the journey", pageTolerance)
	}
	return nil
}
