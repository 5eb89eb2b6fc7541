// Command go-telemetry replaces the telemetry service of one node of DAS Node.
// It reports the load of the nodes, and has no alerts, history or metrics.
//
// The messages are described in docs/reference/asyncapi.json.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	service          = "telemetry"
	announceInterval = 10 * time.Second
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

// run serves until ctx ends, or until NATS refuses the credential for good.
func run(ctx context.Context) error {
	cfg := config{
		node:  os.Getenv("NODE_NAME"),
		url:   os.Getenv("NATS_URL"),
		creds: os.Getenv("NATS_CREDS"),
		ca:    os.Getenv("NATS_CA"),
	}
	if cfg.node == "" || cfg.url == "" || cfg.creds == "" {
		return errors.New("set NODE_NAME, NATS_URL and NATS_CREDS, and NATS_CA for a tls:// address")
	}
	b, err := connect(cfg)
	if err != nil {
		return err
	}
	defer b.conn.Close()

	if err := subscribe(b, newLoad()); err != nil {
		return err
	}
	log.Printf("serving as the %s of %s", service, cfg.node)

	ticker := time.NewTicker(announceInterval)
	defer ticker.Stop()
	for {
		// Without this announcement, the service counts as stopped.
		if err := b.announce("membership."+cfg.node+".attributes", object{"service": service}); err != nil {
			log.Printf("announce the service: %v", err)
		}
		select {
		case <-ticker.C:
		case <-b.reconnected:
		case <-b.closed:
			return b.closeReason()
		case <-ctx.Done():
			return nil
		}
	}
}
