package bench

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// useCopies changes to a directory with copies of the page and the README.
func useCopies(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	for _, file := range []string{pageFile, readmeFile} {
		path := filepath.Join(dir, file)
		text := []byte(readText(t, "../../"+file))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
}

func TestPageHasEveryPart(t *testing.T) {
	useCopies(t)
	for _, name := range Parts() {
		if err := publish(name, ""); err != nil {
			t.Error(err)
		}
	}
	if publish("unknown", "") == nil {
		t.Error("want an error for a passage that the page lacks")
	}
}

func TestFailedPartLosesOnlyItsOwnFigures(t *testing.T) {
	useCopies(t)
	if err := publish("addresses", clientRow(rowVirtual, []waits{{111}})); err != nil {
		t.Fatal(err)
	}
	fails := func(context.Context, PageOptions) (string, error) { return "", io.EOF }
	works := func(context.Context, PageOptions) (string, error) { return clientRow(rowCrash, []waits{{222, 9}}), nil }
	err := PageOptions{Log: io.Discard}.run(t.Context(), [][]part{{{"addresses", fails}}, {{"applications", works}}})
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the error of the part", err)
	}
	for _, file := range []string{pageFile, readmeFile} {
		text := readText(t, file)
		if strings.Contains(text, "111.00") {
			t.Errorf("%s keeps a figure of the earlier run", file)
		}
		if !strings.Contains(text, "222.00") {
			t.Errorf("%s lacks the figure of the part that worked", file)
		}
	}
}

func TestReadmeRepeatsThePage(t *testing.T) {
	t.Chdir("../..")
	want := headlineTable(readText(t, pageFile)) + "<!-- /headlines -->"
	if !strings.Contains(readText(t, readmeFile), want) {
		t.Errorf("the README lacks:\n%s", want)
	}
}

func TestTutorialsDefineTheApplications(t *testing.T) {
	t.Chdir("../..")
	for _, a := range []application{nginx, postgres} {
		definition, err := a.definition()
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(definition, tutorialAddr.String()) {
			t.Errorf("%s: want the address %s in:\n%s", a.page, tutorialAddr, definition)
		}
	}
}
