package api

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var sizeText = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?(?:([KMGTP])(?:iB)?|([kmgtp])|B)?$`)

// ParseSize parses a size in bytes or with a binary unit. G and g are GiB, as for lvextend; GB is ambiguous and
// rejected.
func ParseSize(text string) (int64, error) {
	if m := sizeText.FindStringSubmatch(text); m != nil {
		size, _ := strconv.ParseFloat(m[1], 64) // It is infinite if it is too large.
		if unit := m[2] + strings.ToUpper(m[3]); unit != "" {
			size *= float64(int64(1) << (10 * (1 + strings.Index("KMGTP", unit))))
		}
		if size >= 1 && size < 1<<62 {
			return int64(size), nil
		}
	}
	return 0, fmt.Errorf("%q: want the new total size, in bytes or such as 200GiB or 1.5TiB", text)
}
