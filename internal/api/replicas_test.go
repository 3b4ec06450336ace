package api

import "testing"

func TestCopyWords(t *testing.T) {
	for want, c := range map[string]MirrorCopy{
		"good":                          {State: CopyGood, ToCopyBytes: 7, CopiedBytes: 7},
		"out of date":                   {State: CopyOutOfDate, ToCopyBytes: 7},
		"catching up":                   {State: CopyCatchingUp},
		"catching up 0 %":               {State: CopyCatchingUp, ToCopyBytes: 1 << 40, CopiedBytes: 1 << 30},
		"catching up 42 %, 1 min left":  {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 59.4},
		"catching up 42 %, 12 s left":   {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 11.2},
		"catching up 1 %, 119 min left": {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 1, LeftSeconds: 119 * 60},
		"catching up 1 %, 28 h left":    {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 1, LeftSeconds: 1e5},
	} {
		if got := c.Summary(); got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}
