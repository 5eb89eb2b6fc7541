package main

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"strings"

	"github.com/nats-io/nats.go"
)

const subjectPrefix = "das.v1."

// An object is a JSON object that needs no type of its own.
type object = map[string]any

// A handler returns the reply to a request. An error means that the request is invalid.
type handler func(request []byte) (reply any, err error)

type config struct {
	node  string // name of the node that this service belongs to
	url   string // address of NATS
	creds string // file of "das cluster credential"
	ca    string // certificate of the cluster's authority
}

// A bus is a connection to NATS that follows the rules for all messages of DAS Node.
type bus struct {
	conn        *nats.Conn
	node        string
	reconnected chan struct{}
	closed      chan struct{}
}

func connect(cfg config) (*bus, error) {
	b := &bus{node: cfg.node, reconnected: make(chan struct{}, 1), closed: make(chan struct{})}
	options := []nats.Option{
		nats.UserCredentials(cfg.creds),
		nats.CustomInboxPrefix("_INBOX.node." + cfg.node),
		nats.MaxReconnects(-1),
		nats.ReconnectBufSize(-1),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { log.Print(err) }),
		nats.ReconnectHandler(func(*nats.Conn) {
			log.Print("reconnected to NATS")
			select {
			case b.reconnected <- struct{}{}:
			default:
			}
		}),
		nats.ClosedHandler(func(*nats.Conn) { close(b.closed) }),
	}
	if strings.HasPrefix(cfg.url, "tls://") {
		// The order matters, because Secure replaces the configuration that RootCAs extends.
		options = append(options, nats.Secure(&tls.Config{ServerName: "bus.das.internal"}), nats.RootCAs(cfg.ca))
	}
	var err error
	if b.conn, err = nats.Connect(cfg.url, options...); err != nil {
		return nil, fmt.Errorf("connect to %s: %w", cfg.url, err)
	}
	return b, nil
}

// closeReason returns the reason for which the client has given up, such as a revoked credential.
func (b *bus) closeReason() error {
	return fmt.Errorf("NATS has closed the connection: %w", b.conn.LastError())
}

// announce publishes a message in the name of this node.
func (b *bus) announce(subject string, body any) error {
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return b.conn.Publish(subjectPrefix+subject+"."+b.node, data)
}

// listen receives an announcement from all nodes. NATS has verified the sender.
func (b *bus) listen(subject string, receive func(sender string, body []byte) error) error {
	_, err := b.conn.Subscribe(subjectPrefix+subject+".*", func(msg *nats.Msg) {
		for _, body := range bodiesOf(msg.Data) {
			if err := receive(senderOf(msg), body); err != nil {
				log.Printf("dropped an invalid %s: %v", msg.Subject, err)
			}
		}
	})
	return err
}

// bodiesOf returns the messages of a batch, or the payload itself if it is no batch.
func bodiesOf(payload []byte) [][]byte {
	var batch []struct {
		Body json.RawMessage `json:"body"`
	}
	if json.Unmarshal(payload, &batch) != nil {
		return [][]byte{payload}
	}
	bodies := make([][]byte, len(batch))
	for i, entry := range batch {
		bodies[i] = entry.Body
	}
	return bodies
}

// serveNode answers a request that is addressed to this node.
func (b *bus) serveNode(name string, handle handler) error {
	_, err := b.conn.Subscribe(subjectPrefix+service+"."+b.node+"."+name+".*", b.replyWith(handle))
	return err
}

// serveCluster answers a request that any node can answer, on both of its subjects.
func (b *bus) serveCluster(name string, handle handler) error {
	if _, err := b.conn.QueueSubscribe(subjectPrefix+service+"."+name+".*", service, b.replyWith(handle)); err != nil {
		return err
	}
	return b.serveNode(name, handle)
}

func (b *bus) replyWith(handle handler) nats.MsgHandler {
	return func(request *nats.Msg) {
		if !repliesToSender(request) {
			return
		}
		if err := b.reply(request, handle); err != nil {
			log.Printf("reply to %s: %v", request.Subject, err)
		}
	}
}

func (b *bus) reply(request *nats.Msg, handle handler) error {
	reply := nats.NewMsg(request.Reply)
	reply.Header.Set("das-from", b.node+"/"+service)

	data := request.Data
	if len(data) == 0 {
		data = []byte("{}")
	}
	body, err := handle(data)
	if err != nil {
		const code = "REQUEST_INVALID"
		reply.Header.Set("das-error", code)
		body = object{
			"type":   "urn:das-node:error:" + code,
			"code":   code,
			"status": http.StatusBadRequest,
			"title":  "Invalid request",
			"detail": err.Error(),
		}
	}
	if reply.Data, err = json.Marshal(body); err != nil {
		return err
	}
	return b.conn.PublishMsg(reply)
}

// repliesToSender reports whether the reply goes to an inbox of the sender.
// Otherwise, a sender could make this service publish on any subject.
func repliesToSender(request *nats.Msg) bool {
	sender := senderOf(request)
	return strings.HasPrefix(request.Reply, "_INBOX.node."+sender+".") ||
		strings.HasPrefix(request.Reply, "_INBOX.client."+sender+".")
}

func senderOf(msg *nats.Msg) string {
	return msg.Subject[strings.LastIndexByte(msg.Subject, '.')+1:]
}
