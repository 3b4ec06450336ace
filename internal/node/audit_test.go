package node_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// audited returns a standby whose peer runs one service, and the findings of its audit.
func audited() (*node.Node, node.Now, *strings.Builder) {
	n, now := watching(1)
	findings := &strings.Builder{}
	n.SetAudit(func(finding string) { findings.WriteString(finding + "\n") })
	return n, now, findings
}

func TestAuditFindsForgottenMark(t *testing.T) {
	n, now, findings := audited()
	n.StepWithoutMarks(node.ReplicaStatus{Service: "s0", Lacks: "is out of date"})
	n.Step(now, node.Tick{})
	if want := "Instance.Flags"; !strings.Contains(findings.String(), want) {
		t.Errorf("the audit has found %q, want a change of %s", findings, want)
	}
}

func TestAuditFindsForgottenTimer(t *testing.T) {
	n, now, findings := audited()
	flushed := medium.Version{Incarnation: 1, Counter: 99}
	n.Step(now,
		node.Medium{Event: medium.Gone{Key: medium.Key{Author: 0x0a000002, Service: "s0"}, Version: flushed}},
		node.Medium{Event: medium.Gone{Key: medium.Key{Author: 0x0a000002}, Version: flushed}})
	if findings.Len() > 0 {
		t.Fatalf("with its timers, the audit has found %q, want nothing", findings)
	}
	n.ForgetTimers()
	n.Step(node.Now{Boot: now.Boot + time.Second, Wall: now.Wall.Add(time.Second)}, node.Tick{})
	if want := "after idle time"; !strings.Contains(findings.String(), want) {
		t.Errorf("the audit has found %q, want a change %s", findings, want)
	}
}

func TestMoveExpiresWhenTheWallClockIsSet(t *testing.T) {
	n, now := watching(1)
	unit := service.Unit{Name: "s0"}
	if _, err := n.Command(now, node.Command{Verb: node.Move, Unit: unit, Node: 0x0a000001}); err != nil {
		t.Fatal(err)
	}
	n.Step(node.Now{Boot: now.Boot, Wall: now.Wall.Add(24 * time.Hour)}, node.Tick{})
	if !n.Snapshot().MovesOver[unit] {
		t.Error("the move is in force a day later, want it expired")
	}
}
