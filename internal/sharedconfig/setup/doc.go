// Package setup prepares a host for a shared cluster while no srrd runs there: it founds a cluster, installs the
// welcome of a new member, and reads backups. It does not link package config, so that srrctl can use it.
package setup
