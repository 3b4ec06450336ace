// Package notify sends notifications about the cluster by command, webhook or mail. The Watcher derives them from the
// snapshots that a node publishes. Delivery is asynchronous and never blocks the daemon.
package notify
