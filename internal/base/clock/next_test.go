package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestNext(t *testing.T) {
	for after, want := range map[time.Duration]time.Duration{0: time.Second, 300 * time.Millisecond: time.Second, 990 * time.Millisecond: 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now() // a whole second
			time.Sleep(after)
			if got := (<-Next(time.Second)).Sub(began); got != want {
				t.Errorf("asked after %v, it came after %v", after, got)
			}
		})
	}
}
