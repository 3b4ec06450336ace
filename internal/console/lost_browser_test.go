//go:build browser

package console

import (
	"io"
	"net"
	"strings"
	"sync"
	"testing"
)

// pausedWriter blocks while its lock is held, and closes nothing, like a host that has lost power.
type pausedWriter struct {
	io.Writer
	pause *sync.RWMutex
}

func (w pausedWriter) Write(b []byte) (int, error) {
	w.pause.RLock()
	defer w.pause.RUnlock()
	return w.Writer.Write(b)
}

// pausableProxy returns the URL of a TCP proxy for a console. No response passes while the lock is held.
func pausableProxy(t *testing.T, url string, pause *sync.RWMutex) string {
	l, err := Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", strings.TrimPrefix(url, "https://"))
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(server, client)
			_ = server.Close()
		}()
		_, _ = io.Copy(pausedWriter{client, pause}, server)
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go forward(client)
		}
	}()
	return "https://" + l.Addr().String()
}

// TestPageThatHasLostItsServer says so in its headline, links to the other consoles, and recovers.
func TestPageThatHasLostItsServer(t *testing.T) {
	snap := healthy(shopNow())
	snap.NodeNamed("n2").Console = "10.0.0.2:8443"
	s := newStage(t, snap)
	var pause sync.RWMutex
	s.URL = pausableProxy(t, s.url, &pause)
	s.Goto("/")
	s.Wait(`document.getElementById("live").dataset.state === "on"`)

	pause.Lock()
	resume := sync.OnceFunc(pause.Unlock)
	defer resume()
	s.Wait(`document.querySelector("#lost h1")?.textContent === "State unknown: n1 does not respond"`)
	for want, condition := range map[string]string{
		"the age of the state":      `/\d+ s ago/.test(document.querySelector("#lost time").textContent)`,
		"a link to another console": `document.querySelector("#lost a")?.textContent.includes("n2")`,
		"a page without colors":     `getComputedStyle(document.getElementById("main")).filter.includes("grayscale")`,
	} {
		if !s.Is(condition) {
			t.Errorf("want %s", want)
		}
	}
	s.Picture("lost")

	resume()
	s.Wait(`document.getElementById("lost") === null`)
}
