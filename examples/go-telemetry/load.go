package main

import (
	"fmt"
	"sort"
	"sync"
	"time"
)

const (
	forgetAfter  = time.Minute      // a silent node is no longer reported
	rateWindow   = 10 * time.Second // period of partsPerSecond
	nodesPerPage = 200              // keeps a reply below the limit for messages
)

// A load has the latest heartbeat of every executor. It is safe for concurrent use.
type load struct {
	mu    sync.Mutex
	nodes map[string]*node
}

type node struct {
	latest   heartbeat
	heardAt  time.Time
	finished []time.Time // when its recent attempts have finished, oldest first
}

// A statusPage is the reply to telemetry.status.
type statusPage struct {
	Nodes []object `json:"nodes"`
	Next  string   `json:"next,omitempty"`
}

func newLoad() *load {
	return &load{nodes: map[string]*node{}}
}

func (l *load) recordHeartbeat(sender string, body []byte, now time.Time) error {
	h, err := parseHeartbeat(body)
	if err != nil {
		return err
	}
	if h.Node != sender {
		return fmt.Errorf("it claims to come from %q", h.Node)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[sender]
	if n == nil {
		n = &node{}
		l.nodes[sender] = n
	}
	h.complete(n.latest)
	n.latest, n.heardAt = h, now
	return nil
}

func (l *load) recordFinished(sender string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.nodes[sender]; n != nil {
		n.finished = append(n.recentlyFinished(now), now)
	}
}

// status returns the next nodes whose names follow after.
func (l *load) status(after string, now time.Time) statusPage {
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for name, n := range l.nodes {
		if now.Sub(n.heardAt) > forgetAfter {
			delete(l.nodes, name)
		} else if name > after {
			names = append(names, name)
		}
	}
	sort.Strings(names)

	page := statusPage{Nodes: []object{}}
	if len(names) > nodesPerPage {
		names = names[:nodesPerPage]
		page.Next = names[nodesPerPage-1]
	}
	for _, name := range names {
		n := l.nodes[name]
		status := n.latest.status()
		status["agoMs"] = now.Sub(n.heardAt).Milliseconds()
		status["partsPerSecond"] = float64(len(n.recentlyFinished(now))) / rateWindow.Seconds()
		page.Nodes = append(page.Nodes, status)
	}
	return page
}

func (n *node) recentlyFinished(now time.Time) []time.Time {
	first := sort.Search(len(n.finished), func(i int) bool { return now.Sub(n.finished[i]) < rateWindow })
	return n.finished[first:]
}
