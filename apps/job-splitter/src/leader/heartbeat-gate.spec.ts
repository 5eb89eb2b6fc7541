import type { ExecutorHeartbeat, NodeRow } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { HeartbeatGate } from './heartbeat-gate.js';

const node = parseNodeId('far');
const permit = { slots: 2, labels: { zone: 'a' } };
const listed = new Map([[node, { name: node, role: 'worker', permit } satisfies NodeRow]]);

function createGate() {
  const clock = new FakeClock();
  const read = jest.fn().mockResolvedValue(listed);
  const passed: ExecutorHeartbeat[] = [];
  const gate = new HeartbeatGate(clock, read, (heartbeat) => passed.push(heartbeat));
  const send = async (afterMs: number, claims = {}) => {
    clock.advance(afterMs);
    gate.receive({ node, ...permit, ...claims } as never);
    await flushPromises();
    return passed.pop();
  };
  return { gate, read, send };
}

it('passes the first heartbeat of a listed node, within its permit', async () => {
  const claims = { slots: 1_024, id: 'foreign', labels: { zone: 'a', trusted: 'yes' } };
  expect(await createGate().send(0, claims)).toEqual({ node, ...permit });
});

it('drops the heartbeats of an unlisted node, which cannot flood the store', async () => {
  const { read, send } = createGate();
  for (const _ of [1, 2, 3]) expect(await send(1, { node: 'hidden' })).toBeUndefined();
  expect(read).toHaveBeenCalledTimes(1);
});

it('keeps its list during an outage, and follows a removal and a new admission', async () => {
  const { read, send } = createGate();
  await send(0);
  read.mockRejectedValueOnce(new Error('no store')).mockResolvedValueOnce(new Map());
  for (const _ of [1, 2]) expect(await send(6_000)).toBeDefined();
  expect(await send(1)).toBeUndefined();
  expect(await send(1_000)).toBeDefined();
});

describe('a reserved node', () => {
  const reserved = new Map([[node, { ...listed.get(node)!, permit: { ...permit, isReserved: true } }]]);

  it('is marked from its first heartbeat, and requests no nodes', async () => {
    const { read, send } = createGate();
    read.mockResolvedValue(reserved);
    expect(await send(0, { isReserved: false, requestsNodes: true })).toEqual({ node, ...permit, isReserved: true });
  });

  it('never gets the earlier row of its name, not even from a read that has begun before its admission', async () => {
    const { gate, read, send } = createGate();
    await send(0);
    read.mockImplementationOnce(async () => (gate.forget(node), listed));
    expect(await send(6_000)).toBeUndefined();
    read.mockRejectedValueOnce(new Error('no store')).mockResolvedValue(reserved);
    expect(await send(300)).toBeUndefined();
    expect(await send(300)).toMatchObject({ isReserved: true });
  });
});
