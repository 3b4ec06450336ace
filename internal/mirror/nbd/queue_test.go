package nbd

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestLimitQueue: the depth does not depend on the kernel's default size of requests.
func TestLimitQueue(t *testing.T) {
	for hardware, discard := range map[string]string{"4294966784": "67108864", "0": "0"} {
		dir := t.TempDir()
		for name, text := range map[string]string{"scheduler": "[mq-deadline] none", "max_sectors_kb": "1280", "nr_requests": "256", "discard_max_hw_bytes": hardware, "discard_max_bytes": hardware} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := limitQueue(dir); err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{"scheduler": "none", "max_sectors_kb": "128", "nr_requests": "32", "discard_max_bytes": discard} {
			if got, err := attribute(dir, name); got != want {
				t.Errorf("%s is %s, want %s: %v", name, got, want, err)
			}
		}
	}
}

// TestTimeoutBacksOff: a request that always takes long completes in the end, and the timeout comes down again.
func TestTimeoutBacksOff(t *testing.T) {
	var x timeout
	now := time.Now()
	for _, want := range []time.Duration{5, 10, 20, 40, 80, 120, 120} {
		if got := x.wanted(now); got != want*time.Second {
			t.Fatalf("%v, want %d s", got, want)
		}
		if x.dropped(now, time.Millisecond) {
			t.Fatal("a connection that was dropped without a slow request counts as a timeout")
		}
		x.dropped(now, want*time.Second)
	}
	x.least = 33 * time.Second
	if got := x.wanted(now.Add(backoffTime)); got != x.least {
		t.Errorf("%v after a quiet time", got)
	}
}
