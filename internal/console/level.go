package console

import (
	"cmp"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// levelClass has the CSS class of each level.
var levelClass = map[diagnosis.Level]string{
	diagnosis.LevelGood:        "ok",
	diagnosis.LevelReady:       "ready",
	diagnosis.LevelOff:         "off",
	diagnosis.LevelUnconfirmed: "note",
	diagnosis.LevelBusy:        "busy",
	diagnosis.LevelDegraded:    "warn",
	diagnosis.LevelFailed:      "bad",
}

var severityClass = map[api.Severity]string{api.Critical: "bad", api.Warning: "warn", api.Notice: "note"}

// classBy turns an assessment into a template function that returns its class.
func classBy[T any](assess func(T) diagnosis.Level) func(T) string {
	return func(x T) string { return levelClass[assess(x)] }
}

// worstFirst orders rows. Those that need no attention keep their order.
func worstFirst(a, b diagnosis.Level) int {
	return cmp.Compare(max(b, diagnosis.LevelOff), max(a, diagnosis.LevelOff))
}
