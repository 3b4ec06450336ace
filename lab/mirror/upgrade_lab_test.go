//go:build lab

package mirror

import (
	"bytes"
	"debug/elf"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/base/subprocess"
	"srr/lab"
	"srr/lab/labtest"
)

// otherBuild is srrd with the same version and another content.
func (b *bed) otherBuild() string {
	b.Helper()
	content, err := os.ReadFile(labtest.Built("srrd"))
	b.Must(err)
	program, err := elf.NewFile(bytes.NewReader(content))
	b.Must(err)
	const noteHeader = 16
	copy(content[program.Section(".note.go.buildid").Offset+noteHeader:], "other")
	path := filepath.Join(b.TempDir(), "srrd")
	b.Must(os.WriteFile(path, content, 0o755))
	return path
}

// install restarts srrd from another executable.
func (b *bed) install(host, program string) {
	b.Helper()
	b.Must(b.Lab.KillDaemon(host))
	b.Must(b.Lab.StartDaemon(host, lab.Daemon{Argv: []string{program, "--config", b.Lab.Path(host, "srr.yaml")}, Restart: 100 * time.Millisecond}))
}

// qemuWhile has qemu-io write to the disk during a fault and after it. Every write has to succeed.
func (b *bed) qemuWhile(options string, fault func()) {
	b.Helper()
	cmd := exec.CommandContext(b.Ctx, "qemu-io", "--image-opts",
		"driver=raw,file.driver=nbd,file.server.type=unix,file.server.path="+b.socket(first)+options)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	commands, err := cmd.StdinPipe()
	b.Must(err)
	if err := cmd.Start(); err != nil {
		b.Fatalf("%v: apt-get install qemu-utils", err)
	}
	enough, written := make(chan struct{}), make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-enough:
				written <- n
				return
			case <-time.After(20 * time.Millisecond):
				fmt.Fprintf(commands, "write -P %d %dk 256k\n", n%256, n%128*256)
			}
		}
	}()
	time.Sleep(time.Second) // for it to connect
	fault()
	time.Sleep(time.Second)
	close(enough)
	want := <-written
	commands.Close()
	err = cmd.Wait()
	if got := strings.Count(out.String(), "wrote 262144/262144"); got != want || err != nil {
		b.Errorf("%d of %d writes have succeeded, %d failed: %v", got, want, strings.Count(out.String(), "failed"), err)
	}
}

func (b *bed) awaitSuccessor(host string, old int) {
	b.Helper()
	b.Eventually("the mirror process is replaced", func() bool { now := b.server(host); return now != 0 && now != old })
}

// enforcerProgram is the executable of a host's enforcer; empty: there is no enforcer.
func (b *bed) enforcerProgram(host string) string {
	c, err := net.Dial("unix", b.Lab.Path(host, "run/srr/fence.sock"))
	if err != nil {
		return ""
	}
	defer c.Close()
	peer, err := subprocess.Peer(c.(*net.UnixConn))
	b.Must(err)
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", peer.Pid))
	return path
}

func (b *bed) awaitStatus(text string, want bool) {
	b.Helper()
	b.Eventually(fmt.Sprintf("status has %q: %t", text, want), func() bool {
		out, code := b.Srrctl(first, "status")
		return code <= 5 && strings.Contains(out, text) == want
	})
}

// outdatings counts how often the primary has gone on without the standby.
func (b *bed) outdatings() int {
	b.Helper()
	log, err := os.ReadFile(b.Lab.Path(first, "log", "supervisor.out"))
	b.Must(err)
	return strings.Count(string(log), "lacking=")
}

// TestUpgrade: qemu, which does not reconnect, sees no error while both nodes get another build, and the
// standby needs no resync. With the manual's option it also outlasts a process that is killed or hangs.
func TestUpgrade(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	b.Must(b.start().client.Close())
	other, before := b.otherBuild(), b.outdatings()
	b.qemuWhile("", func() {
		for _, host := range []string{first, second} {
			old := b.server(host)
			b.install(host, other)
			b.awaitSuccessor(host, old)
			b.Eventually("the enforcer is replaced", func() bool { return b.enforcerProgram(host) == other })
			time.Sleep(3 * time.Second) // after which a standby that is missing would be outdated
		}
	})
	if n := b.outdatings() - before; n > 0 {
		t.Errorf("the standby was outdated %d times", n)
	}
	b.qemuWhile(",file.reconnect-delay=60", func() {
		b.killServer(first)
		b.awaitReplicas("[UU]")
		old := b.server(first)
		b.Must(syscall.Kill(old, syscall.SIGSTOP))
		b.awaitSuccessor(first, old)
	})
	b.awaitStatus("did not answer and was replaced", true)
	b.awaitReplicas("[UU]")
	b.compareReplicas()
}

// released builds srrd of the last release whose mirror process cannot hand over.
func (b *bed) released() string { return b.Released("1593725") }

// TestUpgradeFromRelease: a process that cannot hand over stays, and works, until its client disconnects.
func TestUpgradeFromRelease(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	for _, host := range []string{first, second} {
		b.replace(host, b.released())
	}
	b.Must(b.start().client.Close())
	old := b.server(first)
	b.qemuWhile("", func() {
		b.install(first, labtest.Built("srrd"))
		b.awaitStatus("stays until that disconnects", true)
		b.Must(b.Lab.PowerOff(second)) // which the old process can only record through the new srrd
		b.awaitReplicas("[U_]")
		if b.server(first) != old {
			t.Error("the process was replaced under its client")
		}
	})
	b.awaitSuccessor(first, old)
	b.awaitStatus("stays until that disconnects", false)
	b.program().write(50)
}
