package api

import "strings"

const (
	clauseSeparator = "; "
	commandPrefix   = "srrctl "
)

// Advice is the advice of a problem, divided into its clauses. Nodes exchange it as a sentence.
type Advice []Clause

// Clause is one step of the advice.
type Clause struct {
	Text string // before the first command
	// Commands has what follows each "srrctl ": its arguments, and any words up to the next command.
	Commands []string
}

// ParseAdvice finds the commands of srrctl that a sentence names.
func ParseAdvice(sentence string) (advice Advice) {
	for clause := range strings.SplitSeq(sentence, clauseSeparator) {
		parts := strings.Split(clause, commandPrefix)
		advice = append(advice, Clause{Text: parts[0], Commands: parts[1:]})
	}
	return advice
}

// String is the inverse of ParseAdvice.
func (a Advice) String() string {
	var clauses []string
	for _, c := range a {
		clauses = append(clauses, c.Text+c.CommandText())
	}
	return strings.Join(clauses, clauseSeparator)
}

// CommandText returns the clause from its first command on.
func (c Clause) CommandText() string {
	if len(c.Commands) == 0 {
		return ""
	}
	return commandPrefix + strings.Join(c.Commands, commandPrefix)
}

// Arguments returns those of the command at an index; "" if there is none.
func (c Clause) Arguments(i int) string {
	if i >= len(c.Commands) {
		return ""
	}
	arguments, _, _ := strings.Cut(c.Commands[i], ",")
	return arguments
}

// AdviceAt returns the advice as the node of a snapshot shows it, for which it is not itself "there". It names the node,
// since the reader may be on another host.
func (p *Problem) AdviceAt(s *Snapshot) string {
	const there = "there: "
	if p.About.RouterID != s.RouterID {
		return p.Advice
	}
	return strings.ReplaceAll(p.Advice, there, "on "+s.NodeTitle(s.RouterID)+": ")
}
