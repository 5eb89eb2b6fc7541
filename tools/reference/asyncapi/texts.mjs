// The parts of the AsyncAPI document that no declaration contains: the rules of the bus, and the duties of each service.
import {
  busTlsName,
  instanceReportEveryMs,
  limits,
  serviceReplyMsMax,
} from '../../../libs/foundation/contracts/dist/index.js';
import { entriesMax } from '../../../libs/foundation/messaging/dist/typed/batches.js';
import { callTimeoutMs, callTryMs } from '../../../libs/foundation/messaging/dist/typed/typed-service-bus.js';
import { attributesEveryMs } from '../../../libs/foundation/platform/dist/service/attributes.js';

const seconds = (ms) => `${ms / 1_000} s`;

/** Markdown. */
export const rules = `A cluster consists of nodes, and a node of up to six services. The services use core NATS, without JetStream. Their messages can change in any release.

- **Connection.** Sign in with the file of \`das cluster credential SERVICE NODE\`. If the server uses TLS, trust only \`ca.crt\`, and verify the server name \`${busTlsName}\`, whatever the address is. Set the inbox prefix \`_INBOX.node.NODE\`, where \`NODE\` is the name of your node. Reconnect without a limit, and buffer no messages while you are disconnected, because an old announcement can be wrong.
- **Subjects.** The last element, \`{sender}\`, is the node that sends the message, and NATS verifies it. \`{node}\` is the node that receives it. So publish with your own node as \`{sender}\`. Subscribe with your own node as \`{node}\`, and with \`*\` as \`{sender}\`. A field of the body that names the sender must have the same name.
- **Payloads** are JSON objects in UTF-8, or batches. An empty payload counts as \`{}\`. Omit an optional field that has no value: \`null\` is valid only where the schema permits it, and an empty list is \`[]\`. Ignore fields that you do not know. Integers are below 2^53, times are milliseconds since 1970, and a field whose name ends in \`Ms\` is a duration in milliseconds. A message has at most ${limits.payloadBytesMax} bytes with its headers.
- **Batches.** A payload that is a JSON array has up to ${entriesMax} messages, each as \`{"body": …, "bytes": …, "traceparent": …}\`. \`bytes\` is its share of the raw bytes. A batch of announcements has the key \`batch\` in its subject. Reply to a batch of requests with an array of \`{"body": …}\` or \`{"problem": …}\`, or refuse it with \`REQUEST_INVALID\` to get the requests one by one.
- **Raw bytes** follow the JSON if the description of a message mentions them. The header \`das-body\` then has the length of the JSON in bytes.
- **Announcements** have no reply, and arrive at most once. Subscribe to them without a queue group.
- **Requests** have one reply, on the reply subject of the NATS message. Most callers repeat a request with the same \`das-id\` after ${seconds(callTryMs)} without a reply, and give up after ${seconds(callTimeoutMs)}. Some wait only for one try. So reply at once, and make each handler idempotent.
- **Queue groups.** A request that any node can answer has two subjects. Subscribe to the one without \`{node}\` in the queue group that has the name of your service. Also subscribe to the one with \`{node}\`, without a queue group, because callers try their own node first. Your own requests need only the first subject.
- **Reply subjects.** Reply only if the reply subject begins with \`_INBOX.node.SENDER.\` or \`_INBOX.client.SENDER.\`, where \`SENDER\` is the last element of the subject. Otherwise a sender could make you publish on any subject. A worker node can reply only to \`_INBOX.node.NODE.ID.from.WORKER\`, so use this form, with a unique \`ID\`, if you send a request to one.
- **Errors.** A reply with the header \`das-error\` is an error, and its payload is a problem document. After the code \`SERVICE_UNAVAILABLE\`, the caller tries again, also on other nodes. The NATS error "no responders" means that the service does not run at the moment.
- **Invalid messages.** The receiver of an invalid request replies with \`REQUEST_INVALID\`. The receiver of an invalid reply or announcement drops it, and logs a line that begins with "dropped an invalid" and names the sender and the field. Some rules, such as those between two fields, are not in the schemas.
- **Duties.** Each service must answer the requests, and publish the announcements, that are marked as required for it (\`x-das-required\`). This includes the messages of \`every-service\`. All other messages are the means with which the built-in service does its work, and a replacement can use or ignore them. But if other nodes keep the built-in service, also answer the requests that only its instances send to each other.`;

/** The duties of a replacement, with their timing. Markdown. */
export const duties = {
  membership:
    'Finds out which nodes are alive. It answers `membership.list` with all nodes, including its own, and announces each change to the services of its own node. The `services` of a member are those that have published `membership.attributes` in the last three intervals. It sends `store.report-node` at its start and every minute. The built-in instances find each other with the gossip protocol of HashiCorp memberlist, which this document does not describe, so replace the service on all nodes or on none.',
  election: `Chooses the leader. While \`election.splitter-heartbeat\` arrives from its own node, it may read the term with \`store.current-term\`, and claim the next one with \`store.claim-next-term\` and \`ifExpired\`. A term expires ${seconds(limits.termLeaseMs)} after its claim or its last \`store.renew-term\`, so the leader renews it at least every second. The leader publishes \`election.coordinator\` at least every 500 ms, with the \`epoch\` of the heartbeat for which it claimed the term. Its \`trustMs\` must end before the term can expire: count from the moment before the request, and subtract a margin of 500 ms. If the epoch changes, or a renewal is refused, it needs a new term. Every instance answers \`election.leader\` from the newest \`election.coordinator\` whose \`trustMs\` has not passed. Replace the service on all control nodes or on none.`,
  'job-splitter':
    'Serves the requests of clients, and also the REST and gRPC APIs, which this document does not describe. It publishes `election.splitter-heartbeat` every 500 ms. While `election.coordinator` names its node and its epoch, it divides jobs into parts, saves each attempt with `store.save-plan`, and only then sends `execution.assign`. Without its reply to `jobs.missing-services`, the alert `SERVICE_MISSING` names it.',
  executor:
    'Runs the attempts that `execution.assign` brings. It publishes `execution.heartbeat` at its start, every second, and after an `execution.roll-call` with a new term. Without heartbeats, it gets no work, and its attempts go to other nodes. It commits each attempt with `store.commit-part`, and then publishes `attempts.finished`. The environment variables of a job are encrypted with a key that the credential of a service does not contain.',
  'results-store':
    'Stores jobs, results, terms, tokens and nodes, and announces each change after its transaction. It must answer `store.renew-term` within a second even under load, or the cluster loses its leader. It refuses the writes of an old term or an ended attempt. The requests `authority.*` need the file `authority.json` of the cluster, whose format this document does not describe.',
  telemetry:
    'Provides the load of the nodes, the alerts, the checks and the metrics. Jobs also run without it. It answers `telemetry.status` and `telemetry.attempts` from the latest `execution.heartbeat` of each executor, which arrives every second. The API waits only 2 s for these replies. If the replacement has no data for a request, such as alerts or a history, it replies with empty lists, and an empty text for the metrics, which `telemetry.cluster-metrics` still compresses. But empty checks look like a healthy cluster, so reply to `telemetry.checks` with a warning, and to `telemetry.survival` with `survives: false` and the reason that it is unknown. The built-in instances of other nodes send `telemetry.examine` and `telemetry.known-alerts`. The built-in service also serves the metrics over HTTP, and calls the webhook for alerts. Both end with it, unless the replacement or another node provides them. If `telemetry.status` gets no reply, `das status` reports the service as missing. The original also asks `jobs.missing-services` every 5 s for its alerts.',
  'every-service': `Each of the six services also has these messages, with its own name as \`{service}\`. It answers the request for its health from its start to its end. It publishes \`membership.attributes\` with its name in \`service\` to its own node, at its start and every ${seconds(attributesEveryMs)}, and best also after a reconnect. It needs no other field of that message, and no header. After three intervals without it, the service counts as stopped. The cluster reports a service as missing, in \`das status\` and with an alert, if one of these requests has no subscriber, or no reply within ${seconds(serviceReplyMsMax)}: \`membership.list\`, \`election.leader\`, \`store.current-term\`, \`telemetry.status\`, and the request for the health of an executor. Only on a node without a membership service, it also sends \`store.report-node\` every ${seconds(instanceReportEveryMs)}. \`telemetry.log\` is only for warnings that the dashboard should show.`,
};

const text = (description) => ({ type: 'string', description });
const digits = (description) => ({ ...text(description), pattern: '^[0-9]+$' });
const body = digits('length of the JSON in bytes; only if raw bytes follow it');
const from = text('`NODE/SERVICE` of the sender; not verified, and used for logs and sequence numbers');
const envelope = {
  'das-type': text('name of the message'),
  'das-from': from,
  'das-sent-at': digits('ms since 1970'),
  traceparent: text('W3C Trace Context'),
};

/** The headers of each kind of message. NATS headers are texts. */
export const headers = {
  RequestHeaders: {
    type: 'object',
    required: ['das-id'],
    properties: {
      'das-id': text(
        'unique ID, which stays the same if the request is repeated; without it, the sender counts as a client, and a reply with raw bytes has no JSON',
      ),
      ...envelope,
      'das-body': body,
    },
  },
  ReplyHeaders: {
    type: 'object',
    properties: {
      'das-from': text('`NODE/SERVICE` of the sender, so that the caller can name it in its log'),
      'das-body': body,
    },
  },
  ErrorHeaders: {
    type: 'object',
    required: ['das-error'],
    properties: { 'das-error': text('the same code as in the payload') },
  },
  AnnouncementHeaders: {
    type: 'object',
    properties: {
      'das-id': text('unique ID'),
      ...envelope,
      'das-epoch': text('random text that changes with each start of the sender'),
      'das-seq': digits(
        'counts the announcements of an epoch on one subject from 1, for all keys together; receivers drop a number that is not higher than the last one, so omit both headers if you do not count',
      ),
    },
  },
  ClientReplyHeaders: {
    type: 'object',
    properties: { 'das-next': text('`cursor` of the next page; only for a page of NDJSON that is not the last one') },
  },
};

/** The placeholders of subjects. */
export const parameters = {
  sender: 'Name of the sending node. For a request of a client: the ID of its token.',
  node: 'Name of the receiving node.',
  service: 'Name of the receiving service.',
  key: 'ID of the job, or name of the lock with `_` for each dot. Subscribe with `*` to receive all.',
  address: 'IP address and port of the receiver, in hex.',
};
