package agent

import (
	"time"

	"srr/internal/service"
)

// Advice is what an agent proposes for the keys that the operator has left out; 0: nothing.
type Advice struct {
	Timeout       [service.NumPrimitives]time.Duration
	CheckInterval time.Duration
	NoReload      bool // it has no primitive reload
}
