package asynclog

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// gate is a writer that blocks until it is opened.
type gate struct {
	open chan struct{}
	got  bytes.Buffer
}

func (g *gate) Write(b []byte) (int, error) {
	<-g.open
	return g.got.Write(b)
}

func reportLost(w io.Writer, lost int) { fmt.Fprintf(w, "%d lost\n", lost) }

func TestLinesNeverWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{open: make(chan struct{})}
		l := New(g, reportLost)
		fmt.Fprintln(l, "first")
		synctest.Wait() // the goroutine now blocks on the first line
		for i := range maxLines + 7 {
			fmt.Fprintln(l, "line", i)
		}
		if err := l.Close(time.Second); err == nil {
			t.Error("closed, though nobody reads")
		}
		close(g.open)
		<-l.done
		text := g.got.String()
		if !strings.HasPrefix(text, "first\nline 0\nline 1\n") || !strings.HasSuffix(text, fmt.Sprintf("line %d\n7 lost\n", maxLines-1)) {
			t.Errorf("got %d bytes: %.40q … %q", len(text), text, text[max(0, len(text)-40):])
		}
	})
}

func TestLinesAreWrittenAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bytes.Buffer
		l := New(&b, reportLost)
		for i := range 100 {
			fmt.Fprintln(l, i)
		}
		if err := l.Close(time.Second); err != nil || strings.Count(b.String(), "\n") != 100 {
			t.Errorf("%v: %q", err, b.String())
		}
	})
}
