import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { FakeClock } from '@das/testing';
import { StopSignals, stopChild } from './stop-signals.js';

it.each([
  [['SIGTERM'], false],
  [['SIGINT'], false],
  [['SIGTERM', 'SIGTERM', 'SIGHUP'], false],
  [['SIGINT', 'SIGINT'], true],
  [['SIGTERM', 'SIGINT'], true],
  [['SIGINT', 'SIGTERM'], true],
])('stops after %j, and interrupts running items: %s', (names, isInterrupted) => {
  const { stop, interrupt, receive } = new StopSignals();
  for (const name of names) receive(name);
  expect(stop.signal.aborted).toBe(true);
  expect(interrupt.signal.aborted).toBe(isInterrupted);
});

it.each([
  ['has reported nothing', false, new AbortController().signal, 45_000],
  ['waits for its items', true, new AbortController().signal, 315_000],
  ['must interrupt its items', true, AbortSignal.abort(), 15_000],
])('limits the stop of a child that %s', async (_, isFinishing, interrupt, limitMs) => {
  const clock = new FakeClock();
  const signals: string[] = [];
  const child = Object.assign(new EventEmitter(), { kill: (name: string) => signals.push(name) });
  const options = { clock, withinMs: 15_000, interrupt, isFinishing: () => isFinishing };
  const stopped = stopChild(child as unknown as ChildProcess, options);
  await clock.advanceAsync(limitMs - 1);
  expect(signals).not.toContain('SIGKILL');
  await clock.advanceAsync(1);
  expect(signals).toContain('SIGKILL');
  child.emit('exit');
  await stopped;
});
