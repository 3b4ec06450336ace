//go:build lab

package foreground

import (
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/service"
)

// The test binary also plays the unusual processes.
func init() {
	switch os.Getenv("ODD") {
	case "first thread ends":
		signal.Ignore(syscall.SIGTERM)
		go time.Sleep(time.Hour)
		syscall.Syscall(syscall.SYS_EXIT, 0, 0, 0) // of this thread, which is the first one (package runtime)
	case "debugger":
		pid, _ := strconv.Atoi(os.Getenv("ODD_PID"))
		_, _, errno := syscall.Syscall6(syscall.SYS_PTRACE, 0x4206, uintptr(pid), 0, 0, 0, 0) // PTRACE_SEIZE
		os.Stdout.WriteString("attached: " + errno.Error() + "\n")
		time.Sleep(time.Hour)
	}
}

// pthread_exit in main, while threads go on.
func TestFirstThreadHasEnded(t *testing.T) {
	h := labHost(t)
	o := Options{Run: []string{"/usr/bin/env", "ODD=first thread ends", os.Args[0]}}
	a, err := New(h, "web", o)
	if err != nil {
		t.Fatal(err)
	}
	mustCall(t, a, service.Start)
	eventually(t, "the first thread does not end", func() bool {
		b, err := os.ReadFile("/proc/" + strconv.Itoa(a.main.PID) + "/status")
		return err == nil && strings.Contains(string(b), "\nState:\tZ")
	})
	mustCall(t, a, service.Check)
	next, err := New(h, "web", o)
	if err != nil {
		t.Fatal(err)
	}
	if found, err := next.Probe(t.Context()); err != nil || !found.Running || next.main == nil {
		t.Errorf("the next srrd finds %+v, %v", found, err)
	}
	if !a.Service.Kill(t.Context()) || a.main.Alive() {
		t.Error("it cannot be killed")
	}
}

// A debugger is notified of the exit first, and may prevent us from reaping the process.
func TestDeathUnderADebugger(t *testing.T) {
	a := shell(t, labHost(t), `exec sleep 1000`, Options{})
	mustCall(t, a, service.Start)
	debugger := exec.Command(os.Args[0])
	debugger.Env = append(os.Environ(), "ODD=debugger", "ODD_PID="+strconv.Itoa(a.main.PID))
	out, err := debugger.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := debugger.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = debugger.Process.Kill()
		_ = debugger.Wait()
	}()
	said := make([]byte, 100)
	n, _ := out.Read(said)
	t.Logf("%s", said[:n])
	how := make(chan string, 1)
	go func() { how <- a.Watch(t.Context()).Text }()
	syscall.Kill(a.main.PID, syscall.SIGKILL)
	select {
	case text := <-how:
		t.Log(text)
	case <-time.After(30 * time.Second):
		t.Error("the end is not seen")
	}
}
