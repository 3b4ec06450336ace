package preflight

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"srr/internal/agent"
	"srr/internal/medium"
)

// result is the outcome for one need, or for all needs of a service.
type result struct {
	level medium.Preflight
	fault string
}

var passed = result{level: medium.PreflightPassed}

func resultOf(err error) result {
	if err == nil {
		return passed
	}
	if u, ok := errors.AsType[*agent.Unvalidated](err); ok {
		return result{medium.PreflightOverdue, u.Why}
	}
	return result{medium.PreflightFailed, err.Error()}
}

func timedOut(source string) result {
	return result{medium.PreflightOverdue, fmt.Sprintf("%s: no response within %v", source, Timeout)}
}

// severity orders the levels. A definite failure outranks missing evidence.
var severity = []medium.Preflight{medium.PreflightPassed, medium.PreflightPending, medium.PreflightOverdue, medium.PreflightFailed}

// worse returns the more severe result, and the first of two equal ones.
func worse(a, b result) result {
	if slices.Index(severity, b.level) > slices.Index(severity, a.level) {
		return b
	}
	return a
}

const (
	maxFault = 120 // bytes that a record carries
	minWord  = 24  // bytes to which a path may be cut
	ellipsis = "..."
)

// shorten fits a fault into a record, and keeps its place and cause. It drops the remedy first, and then the
// beginnings of long paths. The log has the whole text.
func shorten(fault string) string {
	fault = strings.ReplaceAll(fault, "\n", "; ")
	for _, remedy := range []string{"; ", " ("} {
		if len(fault) > maxFault {
			fault, _, _ = strings.Cut(fault, remedy)
		}
	}
	for len(fault) > maxFault {
		word := slices.MaxFunc(strings.Split(fault, " "), func(a, b string) int { return len(a) - len(b) })
		if len(word) <= minWord {
			return strings.ToValidUTF8(fault[:maxFault-len(ellipsis)], "") + ellipsis
		}
		keep := max(minWord, len(word)-(len(fault)-maxFault)) - len(ellipsis)
		fault = strings.Replace(fault, word, ellipsis+strings.ToValidUTF8(word[len(word)-keep:], ""), 1)
	}
	return fault
}
