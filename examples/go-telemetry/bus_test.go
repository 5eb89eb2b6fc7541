package main

import (
	"fmt"
	"testing"
)

func TestEachMessageOfABatchCounts(t *testing.T) {
	for payload, want := range map[string]string{
		`{"part":1}`: `[{"part":1}]`,
		`[{"body":{"part":1},"bytes":0},{"body":{"part":2},"bytes":0}]`: `[{"part":1} {"part":2}]`,
	} {
		if got := fmt.Sprintf("%s", bodiesOf([]byte(payload))); got != want {
			t.Errorf("bodiesOf(%s) = %s, want %s", payload, got, want)
		}
	}
}
