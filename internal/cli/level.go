package cli

import (
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// levelStyle has the color of each level. The others are plain.
var levelStyle = map[diagnosis.Level]style{
	diagnosis.LevelGood:        green,
	diagnosis.LevelUnconfirmed: yellow,
	diagnosis.LevelBusy:        yellow,
	diagnosis.LevelDegraded:    yellow,
	diagnosis.LevelFailed:      red,
}

var severityStyle = map[api.Severity]style{api.Critical: red, api.Warning: yellow, api.Notice: plain}

// rated returns a text in the color of a level.
func rated(level diagnosis.Level, s string) cell { return in(levelStyle[level], s) }
