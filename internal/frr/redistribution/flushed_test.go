package redistribution

import "testing"

func TestKeepFlushedCreatesNoInstance(t *testing.T) {
	for hasInstance, want := range map[bool]string{true: "router ospf\nno ospf maxage-delay\nexit", false: ""} {
		f := fake(t)
		if !hasInstance {
			f.router = nil
		}
		if err := New(f).KeepFlushed(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := f.take(); got != want {
			t.Errorf("with an instance: %t: entered %q, want %q", hasInstance, got, want)
		}
	}
}
