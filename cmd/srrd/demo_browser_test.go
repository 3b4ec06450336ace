//go:build browser

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"srr/internal/console/browsertest"
)

// startDemo runs srrd demo as an unprivileged user, in an empty home directory and without a PATH, and returns its URL. When
// the test ends, the demo must exit cleanly and have written nothing there.
func startDemo(t *testing.T) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := os.MkdirTemp("", "srr-demo") // Other users cannot enter t.TempDir.
	must(err)
	t.Cleanup(func() { must(os.RemoveAll(dir)) })
	program, err := os.ReadFile("/proc/self/exe")
	must(err)
	srrd, home := filepath.Join(dir, "srrd"), filepath.Join(dir, "home")
	must(os.Chmod(dir, 0o755))
	must(os.WriteFile(srrd, program, 0o755))
	must(os.Mkdir(home, 0o700))
	cmd := exec.Command(srrd, "demo", "--port", "0")
	cmd.Dir, cmd.Env, cmd.Stderr = home, []string{asDaemon + "=1", "HOME=" + home, "TMPDIR=" + home}, os.Stderr
	if os.Geteuid() == 0 {
		must(os.Chown(home, nobody, nobody))
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	out, err := cmd.StdoutPipe()
	must(err)
	must(cmd.Start())
	t.Cleanup(func() {
		must(cmd.Process.Signal(os.Interrupt))
		must(cmd.Wait())
		if files, err := os.ReadDir(home); err != nil || len(files) > 0 {
			t.Errorf("the demo has written %v: %v", files, err)
		}
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	must(err)
	url := regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(line)
	if url == "" {
		t.Fatalf("no URL on loopback: %s", line)
	}
	return url
}

// stopFlashing keeps the highlight of a live update out of a picture.
const stopFlashing = `{ const s = new CSSStyleSheet(); s.replaceSync(".changed { animation: none }"); document.adoptedStyleSheets = [s]; true }`

// TestDemoInBrowser takes the demo through a cut link, a dead server, its repair and a move. The picture
// demo-failover-1360 is docs/console.png: make screenshot.
func TestDemoInBrowser(t *testing.T) {
	tab := browsertest.Open(t, startDemo(t), "../../build/screenshots")
	shows := func(selector, text string) {
		t.Helper()
		tab.Wait(fmt.Sprintf(`document.querySelector(%q).textContent.includes(%q)`, selector, text))
	}
	press := func(action, name string) {
		t.Helper()
		tab.Run(chromedp.Click(chromedp.CSS(fmt.Sprintf(`.simulation button[name=%s][value=%s]`, action, name))))
		tab.Wait(fmt.Sprintf(`document.readyState == "complete" && document.querySelector('.simulation button[value=%s]').name != %q`, name, action))
	}
	pictures := func(name string) {
		t.Helper()
		tab.Is(stopFlashing)
		for _, width := range []int64{390, 1360} {
			tab.Run(chromedp.EmulateViewport(width, 760))
			tab.Picture(fmt.Sprintf("demo-%s-%d", name, width))
		}
	}

	tab.Goto("/")
	shows(".simulation", "This is a simulation.")
	pictures("healthy")

	tab.Goto("/map")
	shows("#way", "client → r3 → r1 → n1")
	press("cut", "r1-r3")
	shows("#way", "client → r3 → r2 → r1 → n1")
	pictures("map")
	press("restore", "r1-r3")
	press("cut", "n1")
	shows("#way", "client → r3 → r2 → n2")
	tab.Wait(`[...document.querySelectorAll("#map .service:not(.busy)")].length == 4`) // the strict ones, too
	tab.Goto("/")
	pictures("failover")

	tab.Goto("/events?service=web")
	shows(".events li", "failover")
	shows(".events li", "from n1 to n2: n1 cannot be reached")
	pictures("timeline")

	press("restore", "n1")
	tab.Goto("/map")
	shows("#way", "client → r3 → r1 → n1")
	shows("#banner", "Nothing is wrong")

	tab.Goto("/act?verb=move&unit=web")
	tab.Run(chromedp.Click(chromedp.CSS(`main input[type=radio]`)), chromedp.Click(chromedp.CSS(`main button[type=submit]`)))
	shows("main", "Accepted")
	tab.Goto("/map")
	shows("#way", "client → r3 → r2 → n2")

	tab.Goto("/routing")
	shows("main", "not part of the simulation")
	pictures("unsimulated")
}
