package main

import (
	"encoding/json"
	"fmt"
	"math"
)

// A heartbeat is the message execution.heartbeat.
type heartbeat struct {
	Node     string    `json:"node"`
	Epoch    string    `json:"epoch"`
	Slots    float64   `json:"slots"`
	Attempts []attempt `json:"attempts"`
	Ended    []string  `json:"ended"` // nil if Attempts is complete

	fields object // the whole message, because a status repeats most of it
}

type attempt struct {
	Job        string   `json:"job"`
	Generation int      `json:"generation"`
	Part       string   `json:"part"`
	Attempt    int      `json:"attempt"`
	Phase      string   `json:"phase"`
	Slots      *float64 `json:"slots"` // nil means 1
}

// key identifies the attempt in heartbeat.Ended.
func (a attempt) key() string {
	return fmt.Sprintf("%s/%d/%s/%d", a.Job, a.Generation, a.Part, a.Attempt)
}

func parseHeartbeat(body []byte) (heartbeat, error) {
	var h heartbeat
	if err := json.Unmarshal(body, &h); err != nil {
		return h, err
	}
	err := json.Unmarshal(body, &h.fields)
	return h, err
}

// complete adds the attempts that a busy executor has omitted because they have not changed.
func (h *heartbeat) complete(previous heartbeat) {
	if h.Ended == nil || h.Epoch != previous.Epoch {
		return
	}
	outdated := map[string]bool{}
	for _, key := range h.Ended {
		outdated[key] = true
	}
	for _, a := range h.Attempts {
		outdated[a.key()] = true
	}
	for _, a := range previous.Attempts {
		if !outdated[a.key()] {
			h.Attempts = append(h.Attempts, a)
		}
	}
}

// status returns the heartbeat with counts in place of its attempts.
func (h *heartbeat) status() object {
	phases := map[string]int{}
	jobSlots := map[string]float64{}
	for _, a := range h.Attempts {
		phases[a.Phase]++
		if a.Phase != "running" {
			continue
		}
		slots := 1.0
		if a.Slots != nil {
			slots = *a.Slots
		}
		jobSlots[a.Job] += math.Min(slots, h.Slots)
	}
	running := 0.0
	for job, slots := range jobSlots {
		running += slots
		jobSlots[job] = math.Ceil(slots)
	}

	status := object{}
	for name, value := range h.fields {
		status[name] = value
	}
	delete(status, "attempts")
	delete(status, "ended")
	status["running"] = math.Ceil(running)
	status["queued"] = phases["queued"]
	status["committing"] = phases["committing"]
	if running > 0 {
		status["jobSlots"] = jobSlots
	}
	return status
}
