// A program that joins a gossip cluster with `libs/cluster/memberlist`. It reads JSON commands from stdin and writes JSON events to stdout, with
// bytes as base64. It exits when stdin closes, so it never outlives its test.
// The program with HashiCorp's memberlist (e2e/interop-go/peer.go) has the same commands.
import { createInterface } from 'node:readline';
import * as memberlist from '../../../libs/cluster/memberlist/dist/index.js';

const broadcastTimeoutMs = 30_000;
const options = JSON.parse(process.argv[2]);
const bytes = (base64 = '') => new Uint8Array(Buffer.from(base64, 'base64'));
const base64 = (data) => Buffer.from(data).toString('base64');
const emit = (event) => process.stdout.write(`${JSON.stringify(event)}\n`);

const profile = memberlist[`${options.profile}Config`];
if (profile === undefined) throw new Error(`unknown profile ${options.profile}`);

let meta = bytes(options.meta);
let state = bytes(options.state);
/** Returns the number of members. It returns 1 until `node` exists, because the queue calls it while the node is being created. */
let size = () => 1;
const queue = new memberlist.BroadcastQueue(() => memberlist.getRetransmitLimit(profile.retransmitMult, size()));

const viewOf = (member) => ({
  name: member.name,
  address: memberlist.formatAddress(member),
  meta: base64(member.meta),
  state: member.state,
  incarnation: member.incarnation,
});
const emitMember = (event) => (member) =>
  emit({
    event,
    node: member.name,
    address: memberlist.formatAddress(member),
    data: base64(member.meta),
    ...stateOf(member),
  });
const stateOf = ({ state: now, incarnation }) => ({ state: now, incarnation });

const node = await memberlist.createMemberlist(
  {
    ...profile,
    name: options.name,
    bindAddr: options.bind,
    bindPort: 0,
    secretKey: options.key ? new Uint8Array(Buffer.from(options.key, 'hex')) : undefined,
    label: options.label,
    compression: options.compression,
    delegateVersion: options.delegateVersion ?? profile.delegateVersion,
  },
  {
    nodeMeta: () => meta,
    localState: () => state,
    ...(options.gossips !== false && { broadcasts: (overhead, limit) => queue.take(overhead, limit) }),
    notifyMessage: (data) => emit({ event: 'message', data: base64(data) }),
    mergeRemoteState: (data, join) => emit({ event: 'merged', data: base64(data), join }),
    onJoin: emitMember('join'),
    onLeave: emitMember('leave'),
    onUpdate: emitMember('update'),
    onSuspect: emitMember('suspect'),
    onRefute: emitMember('refute'),
    onConflict: emitMember('conflict'),
    onNote: ({ code, detail }) => emit({ event: 'log', text: `${code}: ${detail}` }),
  },
);
size = () => node.known.length;

/** The functions that perform the commands. The value with which a function resolves is sent in the reply. */
const commands = {
  join: ({ to }) => node.join(to),
  leave: () => node.leave(broadcastTimeoutMs),
  meta: ({ data }) => {
    meta = bytes(data);
    return node.update(broadcastTimeoutMs);
  },
  state: ({ data }) => {
    state = bytes(data);
  },
  send: ({ node: name, data, reliable }) =>
    reliable ? node.sendReliable(name, bytes(data)) : node.sendBestEffort(name, bytes(data)),
  gossip: ({ data }) => new Promise((finished) => queue.add({ message: bytes(data), onFinished: finished })),
  members: () => node.members.map(viewOf),
  known: () => node.known.map(viewOf),
};

async function perform({ id, do: name, ...fields }) {
  try {
    if (commands[name] === undefined) throw new Error(`unknown command ${name}`);
    emit({ event: 'answer', id, value: await commands[name](fields) });
  } catch (error) {
    emit({ event: 'answer', id, error: error.message });
  }
}

emit({ event: 'ready', node: options.name, address: memberlist.formatAddress(node.self) });
const lines = createInterface({ input: process.stdin });
lines.on('line', (line) => void perform(JSON.parse(line)));
lines.on('close', () => process.exit(0));
