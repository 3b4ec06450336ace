// Package diagnosis derives conclusions from an api.Snapshot: where services run, the problems and their remedies,
// which failures the cluster survives, and which commands apply. It does no I/O. srrctl, the console, metrics and
// notifications all use it, so that they cannot contradict each other.
package diagnosis
