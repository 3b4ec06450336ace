// Package fenceagent runs the standard fence agents (ClusterLabs FenceAgentAPI). An agent reads NAME=VALUE lines on
// its standard input, one of which is the action, and reports through its exit code.
package fenceagent

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"srr/internal/base/distro"
	"srr/internal/base/safepath"
)

// agentDir is where distributions install fence agents.
const agentDir = "/usr/sbin"

// Device is a fence device as it is configured.
type Device struct {
	Agent       string // a name in /usr/sbin, or an absolute path
	OptionsFile string
}

// Program returns the path of the agent.
func (d Device) Program() string {
	if filepath.IsAbs(d.Agent) {
		return d.Agent
	}
	return filepath.Join(agentDir, d.Agent)
}

// CheckAgent reports why the agent cannot be run.
func (d Device) CheckAgent() error {
	err := safepath.Program(d.Program())
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the fence agent %s does not exist (%s, or correct the name)", d.Program(), distro.Local().Install("fence-agents"))
	}
	return err
}

// CheckOptions reports why the options file cannot be used.
func (d Device) CheckOptions() error {
	_, err := d.readOptions()
	return err
}

// Agent is a device with the options that its file had at one time. All actions of an operation use the same Agent, so
// that an edit of the file cannot redirect one of them.
type Agent struct {
	program     string
	optionsFile string
	options     []option
	runner      Runner
}

func (a *Agent) name() string { return filepath.Base(a.program) }

// Load checks the agent and reads its options. It blocks if a disk hangs.
func (d Device) Load(run Runner) (*Agent, error) {
	if err := d.CheckAgent(); err != nil {
		return nil, err
	}
	options, err := d.readOptions()
	if err != nil {
		return nil, err
	}
	return &Agent{program: d.Program(), optionsFile: d.OptionsFile, options: options, runner: run}, nil
}

// Digest identifies what the agent controls. It covers the agent's name and all options but the secrets, so a new
// password does not change it. Comments and the order of the lines do not count.
func (a *Agent) Digest() [sha256.Size]byte {
	text := a.name() + "\n"
	for _, o := range a.options {
		if !o.secret() {
			text += o.key() + "=" + o.value + "\n"
		}
	}
	return sha256.Sum256([]byte(text))
}
