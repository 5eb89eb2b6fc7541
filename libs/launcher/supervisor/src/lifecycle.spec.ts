import { flushPromises } from '@das/testing';
import { BackgroundStart, type Component, Lifecycle, Resource } from './lifecycle.js';

let events: string[];
beforeEach(() => {
  events = [];
});

const record = (name: string, start: () => unknown = () => undefined): Component => ({
  start: () => (events.push(`start ${name}`), start()),
  stop: () => events.push(`stop ${name}`),
});

it('stops in reverse order, and only once', async () => {
  const lifecycle = new Lifecycle();
  await lifecycle.start([record('a'), {}, record('b')]);
  await Promise.all([lifecycle.stop(), lifecycle.stop()]);
  expect(events).toEqual(['start a', 'start b', 'stop b', 'stop a']);
});

it('also stops the component that has failed, but no later one', async () => {
  const lifecycle = new Lifecycle();
  const failing = record('b', () => Promise.reject(new Error('no port')));
  await expect(lifecycle.start([record('a'), failing, record('c')])).rejects.toThrow('no port');
  await lifecycle.stop();
  expect(events).toEqual(['start a', 'start b', 'stop b', 'stop a']);
});

it('stops the other components after a stop has failed, and rejects with the first error', async () => {
  const failing = (message: string): Component => ({ stop: () => Promise.reject(new Error(message)) });
  const lifecycle = new Lifecycle();
  await lifecycle.start([record('a'), failing('no disk'), failing('no port')]);
  await expect(lifecycle.stop()).rejects.toThrow('no port');
  expect(events).toEqual(['start a', 'stop a']);
});

it('closes a resource that was still opening, and starts nothing after the stop', async () => {
  let open!: (name: string) => void;
  const resource = new Resource(
    () => new Promise<string>((resolve) => (open = resolve)),
    (name) => events.push(`close ${name}`),
  );
  const lifecycle = new Lifecycle();
  const starting = lifecycle.start([record('a'), resource, record('c')]);
  await flushPromises();
  const stopping = lifecycle.stop();
  await flushPromises();
  open('b');
  await Promise.all([starting, stopping]);
  expect(events).toEqual(['start a', 'close b', 'stop a']);
});

it('does not close a resource that has failed to open', async () => {
  const close = jest.fn();
  const resource = new Resource(() => Promise.reject(new Error('no disk')), close);
  await expect(resource.start(new AbortController().signal)).rejects.toThrow('no disk');
  await resource.stop();
  expect(close).not.toHaveBeenCalled();
});

it('aborts a pending start at the stop, and ignores its error', async () => {
  const start = (signal: AbortSignal) => new Promise((_, reject) => signal.addEventListener('abort', reject));
  const lifecycle = new Lifecycle();
  await Promise.all([
    lifecycle.start([record('a'), { start }, record('c')]),
    flushPromises().then(() => lifecycle.stop()),
  ]);
  expect(events).toEqual(['start a', 'stop a']);
});

it('starts the next component during a start in the background, and keeps the order of the stop', async () => {
  const slow = new BackgroundStart(record('a', () => flushPromises().then(() => Promise.reject(new Error('no disk')))));
  const lifecycle = new Lifecycle();
  await lifecycle.start([slow, record('b')]);
  await expect(slow.started).rejects.toThrow('no disk');
  await lifecycle.stop();
  expect(events).toEqual(['start a', 'start b', 'stop b', 'stop a']);
});
