import { StopSignals } from './stop-signals.js';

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
