package enforcer

import (
	"fmt"
	"log/slog"
	"os"
	"testing"
)

// fakeSrrd is the fake srrd of the tests with the tag lab.
var fakeSrrd func(args []string) error

// TestMain also acts as the enforcer and as srrd.
func TestMain(m *testing.M) {
	var err error
	switch {
	case len(os.Args) > 3 && os.Args[1] == Command:
		err = Run(os.Args[2], os.Args[3], slog.New(slog.NewTextHandler(os.Stderr, nil)))
	case len(os.Args) > 1 && os.Args[1] == "fake-srrd":
		err = fakeSrrd(os.Args[2:])
	default:
		os.Exit(m.Run())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
