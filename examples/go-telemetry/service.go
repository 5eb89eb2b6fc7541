package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"time"
)

// historySteps is the number of steps into which a history divides its period.
const historySteps = 450

// none is an empty list. A nil slice would become null, which the schemas do not permit.
var none = []any{}

// subscribe begins to record the load, and to answer all requests.
func subscribe(b *bus, l *load) error {
	for name, handle := range clusterHandlers(b.node, l) {
		if err := b.serveCluster(name, handle); err != nil {
			return err
		}
	}
	for name, handle := range nodeHandlers() {
		if err := b.serveNode(name, handle); err != nil {
			return err
		}
	}
	err := b.listen("execution.heartbeat", func(sender string, body []byte) error {
		return l.recordHeartbeat(sender, body, time.Now())
	})
	if err != nil {
		return err
	}
	return b.listen("attempts.finished", func(sender string, _ []byte) error {
		l.recordFinished(sender, time.Now())
		return nil
	})
}

// clusterHandlers returns the requests that the telemetry of any node can answer.
func clusterHandlers(self string, l *load) map[string]handler {
	return map[string]handler{
		"status":   statusOf(l),
		"attempts": always(object{"nodes": none, "omitted": 0}),
		"activity": always(object{"changes": none, "alerts": none}),
		"history":  emptyHistory,
		// For these two, an empty reply would claim that all is well.
		"checks": always(object{"findings": []object{{
			"level":   "warning",
			"what":    service,
			"message": "go-telemetry on " + self + " does not check the cluster",
		}}}),
		"survival": always(object{
			"survives":    false,
			"reasons":     []string{"unknown, because go-telemetry on " + self + " does not examine it"},
			"commitsWait": false,
			"standbys":    none,
		}),
	}
}

// nodeHandlers returns the requests that are addressed to one node.
func nodeHandlers() map[string]handler {
	return map[string]handler{
		"health": always(object{
			"service":   service,
			"ready":     true,
			"reasons":   none,
			"pid":       os.Getpid(),
			"startedAt": time.Now().UnixMilli(),
		}),
		"recent-log":      always(object{"lines": none}),
		"metrics":         always(object{"text": ""}),
		"cluster-metrics": always(object{"gzip": emptyGzip()}),
		// Only the built-in telemetry of other nodes sends these two.
		"known-alerts": always(object{"events": none}),
		"examine":      examine,
	}
}

func statusOf(l *load) handler {
	return func(body []byte) (any, error) {
		var request struct {
			After string `json:"after"`
		}
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, err
		}
		return l.status(request.After, time.Now()), nil
	}
}

func always(reply any) handler {
	return func([]byte) (any, error) { return reply, nil }
}

func emptyHistory(body []byte) (any, error) {
	var request struct {
		Minutes int `json:"minutes"`
	}
	if err := json.Unmarshal(body, &request); err != nil {
		return nil, err
	}
	return object{
		"until":  time.Now().UnixMilli(),
		"stepMs": (time.Duration(request.Minutes) * time.Minute / historySteps).Milliseconds(),
		"all":    none,
		"jobs":   none,
		"other":  none,
		"cpu":    object{},
	}, nil
}

// emptyGzip returns the compressed form of an empty text, which is not empty.
func emptyGzip() []byte {
	var compressed bytes.Buffer
	_ = gzip.NewWriter(&compressed).Close() // a Buffer does not fail
	return compressed.Bytes()
}
