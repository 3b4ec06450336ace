package agent

// Unvalidated is why something could not be looked at just now: it is not known
// to be wrong.
type Unvalidated struct{ Why string }

func (e *Unvalidated) Error() string { return "could not be examined: " + e.Why }

// Absent is something that housekeeping takes from a node, such as a pruned image or a masked unit. A
// file that names it is refused, but srrd starts without it: other services must not go with it.
type Absent struct{ Why string }

func (e *Absent) Error() string { return e.Why }

// Warning is a warning: the agent works, but probably not as the operator expects.
type Warning struct{ Why, Hint string }

func (e *Warning) Error() string { return e.Why }
