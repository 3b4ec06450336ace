// Package shard divides a long suite into parts, of which CI runs one each day.
package shard

import (
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"
)

// Shard is every Count-th case of a suite, beginning with case Number. Both count from 1. The zero value is
// the whole suite.
type Shard struct{ Number, Count int }

// Flag defines the flag -shard, whose default is the whole suite.
func Flag() *Shard {
	s := &Shard{1, 1}
	flag.Var(s, "shard", "run only the part `NUMBER/COUNT` of the suite")
	return s
}

// Has reports whether the case with a zero-based index belongs to the shard.
func (s *Shard) Has(index int) bool { return s.Count == 0 || index%s.Count == s.Number-1 }

// Select returns the cases that belong to a shard.
func Select[T any](s Shard, cases []T) (selected []T) {
	for i, c := range cases {
		if s.Has(i) {
			selected = append(selected, c)
		}
	}
	return selected
}

func (s *Shard) String() string { return fmt.Sprintf("%d/%d", s.Number, s.Count) }

// Type names the value in the help of a cobra command.
func (*Shard) Type() string { return "NUMBER/COUNT" }

// Set implements [flag.Value].
func (s *Shard) Set(text string) error {
	before, after, _ := strings.Cut(text, "/")
	number, errNumber := strconv.Atoi(before)
	count, errCount := strconv.Atoi(after)
	if errNumber != nil || errCount != nil || number < 1 || number > count {
		return errors.New("want NUMBER/COUNT with a number from 1 to COUNT, such as 2/8")
	}
	*s = Shard{number, count}
	return nil
}
