package main

import (
	"encoding/json"
	"net"
	"time"
)

const dialTimeout = time.Second

// examine returns the time of this node, and the addresses that it cannot reach.
func examine(body []byte) (any, error) {
	arrived := time.Now()
	var request struct {
		Addresses []string `json:"addresses"`
	}
	if err := json.Unmarshal(body, &request); err != nil {
		return nil, err
	}

	type result struct {
		address string
		err     error
	}
	results := make(chan result)
	for _, address := range request.Addresses {
		go func(address string) {
			conn, err := net.DialTimeout("tcp", address, dialTimeout)
			if err == nil {
				conn.Close()
			}
			results <- result{address, err}
		}(address)
	}
	unreachable := []string{}
	for range request.Addresses {
		if r := <-results; r.err != nil {
			unreachable = append(unreachable, r.address)
		}
	}
	return object{"now": arrived.UnixMilli(), "unreachable": unreachable}, nil
}
