package agent

// Unvalidated means that validation was not possible just now; the subject is not known to be wrong.
type Unvalidated struct{ Why string }

func (e *Unvalidated) Error() string { return "could not be examined: " + e.Why }

// Absent reports something that maintenance can remove from a node, such as a pruned image or a masked unit. A
// configuration that names it is rejected, but srrd starts without it, so that other services are not affected.
type Absent struct{ Why string }

func (e *Absent) Error() string { return e.Why }

// Warning means that the agent works, but probably not as the operator expects.
type Warning struct {
	Why, Hint string
	Advisory  bool // it may be deliberate, and so refuses no change of a shared configuration
}

func (e *Warning) Error() string { return e.Why }
