// Package journal persists the state that the core needs after a restart (Store), the event log (Log) and the audit
// trail of commands (Trail).
//
// Each has its own writer goroutine, so that a full or hanging disk never delays a decision. The Store loses nothing
// that it has acknowledged, and retries failed writes. The Log is best-effort: it drops and counts events rather than
// grow or block.
package journal
