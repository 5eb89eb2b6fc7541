package main

import (
	"fmt"
	"testing"
	"time"
)

func TestHeartbeatsWithOnlyTheChanges(t *testing.T) {
	running := func(job string) string {
		return fmt.Sprintf(`{"job":%q,"generation":1,"part":"map:0-1","attempt":1,"phase":"running"}`, job)
	}
	l, now := newLoad(), time.Now()
	for _, step := range []struct{ name, epoch, attempts, ended, want string }{
		{"complete list", "1", running("a") + "," + running("b"), ``, "map[a:1 b:1]"},
		{"no change", "1", "", `,"ended":[]`, "map[a:1 b:1]"},
		{"changed attempt", "1", running("b"), `,"ended":[]`, "map[a:1 b:1]"},
		{"ended attempt", "1", running("c"), `,"ended":["a/1/map:0-1/1"]`, "map[b:1 c:1]"},
		{"restarted executor", "2", running("d"), `,"ended":[]`, "map[d:1]"},
	} {
		body := fmt.Sprintf(`{"node":"n","slots":4,"epoch":%q,"attempts":[%s]%s}`, step.epoch, step.attempts, step.ended)
		if err := l.recordHeartbeat("n", []byte(body), now); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(l.status("", now).Nodes[0]["jobSlots"]); got != step.want {
			t.Errorf("%s: jobSlots = %s, want %s", step.name, got, step.want)
		}
	}
}

func TestPagesListEachNodeOnceUntilItIsSilent(t *testing.T) {
	l, now := newLoad(), time.Now()
	for i := 0; i <= nodesPerPage; i++ {
		name := fmt.Sprint("node-", i)
		if err := l.recordHeartbeat(name, []byte(fmt.Sprintf(`{"node":%q}`, name)), now); err != nil {
			t.Fatal(err)
		}
	}
	first := l.status("", now)
	last := l.status(first.Next, now)
	if len(first.Nodes) != nodesPerPage || len(last.Nodes) != 1 || last.Next != "" {
		t.Errorf("pages of %d and %d nodes, then %q", len(first.Nodes), len(last.Nodes), last.Next)
	}
	if late := l.status("", now.Add(2*forgetAfter)); len(late.Nodes) != 0 {
		t.Errorf("%d silent nodes are still reported", len(late.Nodes))
	}
}

func TestHeartbeatInTheNameOfAnotherNode(t *testing.T) {
	if newLoad().recordHeartbeat("a", []byte(`{"node":"b"}`), time.Now()) == nil {
		t.Error("the heartbeat was accepted")
	}
}
