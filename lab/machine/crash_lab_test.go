//go:build lab

package machine

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"srr/lab/labtest"
	"srr/lab/poll"
)

// ownerEnv makes the test program boot a machine and wait.
const ownerEnv = "SRR_LAB_MACHINE_OWNER"

func TestMain(m *testing.M) {
	if os.Getenv(ownerEnv) == "" {
		os.Exit(m.Run())
	}
	owned, err := Boot(context.Background())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(owned.pid, owned.group.dir)
	select {}
}

// TestOwnerIsKilled: a machine dies with its owner, and the next one removes its leftovers.
func TestOwnerIsKilled(t *testing.T) {
	owner := exec.Command(os.Args[0])
	owner.Env = append(os.Environ(), ownerEnv+"=1")
	out, err := owner.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := owner.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(out).ReadString('\n')
	var pid int
	var dir string
	if _, err := fmt.Sscan(line, &pid, &dir); err != nil {
		t.Fatalf("%q: %v", line, err)
	}
	if err := owner.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = owner.Wait()
	gone := func() bool { _, err := os.Stat(fmt.Sprintf("/proc/%d/root/usr", pid)); return err != nil }
	p := poll.Policy{Timeout: time.Minute, Interval: 5 * time.Millisecond}
	labtest.Must(t, p.WaitTrue(t.Context(), "the machine to end with its owner", gone))
	if err := sweep(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Errorf("%s is left", dir)
	}
}
