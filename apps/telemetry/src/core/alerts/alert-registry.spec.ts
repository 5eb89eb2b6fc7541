import type { Alert } from '@das/contracts';
import { type JobId, toEpochMs, parseNodeId } from '@das/kernel';
import { AlertRegistry, type Problem, alertAgeMsMax, endedAlertsMax, renewMs } from './alert-registry.js';

const start = 1_000_000;
const at = (ms: number) => toEpochMs(start + ms);
const node = parseNodeId('node-4');
/** The alert begins after this problem has existed for 10 s, and ends after the problem has been absent for a minute. */
const full: Problem = { code: 'DISK_FULL', node, text: 'full' };
/** The alert begins as soon as this problem exists, and ends after the problem has been absent for a minute. */
const late: Problem = { code: 'HEARTBEATS_LATE', node, text: 'late', since: at(-3_000) };
const codes = ['DISK_FULL', 'HEARTBEATS_LATE', 'JOB_WAITS'] as const;
const update = (book: AlertRegistry, problems: readonly Problem[], ms: number): Alert[] =>
  book.update(codes, problems, at(ms));

describe('AlertRegistry', () => {
  it('begins an alert when its problem has lasted for long enough, and ends it when the problem has been absent for long enough', () => {
    const book = new AlertRegistry();
    expect(update(book, [full], 0)).toEqual([]);
    expect(update(book, [full], 9_999)).toEqual([]);
    const alert = { ...full, id: `DISK_FULL:node-4:${at(0)}`, since: at(0) };
    expect(update(book, [full], 10_000)).toEqual([alert]);
    expect(update(book, [full], 20_000)).toEqual([]);
    expect(update(book, [], 79_999)).toEqual([]);
    expect(update(book, [], 80_000)).toEqual([{ ...alert, until: at(20_000) }]);
    expect(book.read(at(80_000))).toEqual([{ ...alert, until: at(20_000) }]);
  });

  it('reports a problem that comes and goes as one alert, and a short problem not at all', () => {
    const book = new AlertRegistry();
    for (let ms = 0; ms < 60_000; ms += 5_000) expect(update(book, ms % 10_000 === 0 ? [full] : [], ms)).toEqual([]);
    const changes = [];
    for (let ms = 100_000; ms < 400_000; ms += 5_000)
      changes.push(...update(book, ms < 120_000 || ms % 50_000 === 0 ? [full] : [], ms));
    expect(changes).toHaveLength(1);
  });

  it('uses the known start of a problem, and distinguishes the alerts of different nodes and jobs', () => {
    const book = new AlertRegistry();
    const waits: Problem = { code: 'JOB_WAITS', job: 'j-1' as JobId, text: 'waits' };
    const begun = update(book, [late, { ...late, node: parseNodeId('node-5') }, waits], 0);
    expect(begun.map(({ id }) => id)).toEqual([
      `HEARTBEATS_LATE:node-4:${at(-3_000)}`,
      `HEARTBEATS_LATE:node-5:${at(-3_000)}`,
      `JOB_WAITS:j-1:${at(0)}`,
    ]);
  });

  it('does not end the alerts of codes that were not checked', () => {
    const book = new AlertRegistry();
    update(book, [late], 0);
    expect(book.update(['BUS_UNAVAILABLE'], [], at(900_000))).toEqual([]);
  });

  it('continues the alerts of another node, and does not repeat them', () => {
    const first = new AlertRegistry();
    const second = new AlertRegistry();
    for (const alert of update(first, [late], 0)) second.record(alert, 'begin', at(500));
    expect(update(second, [late], 1_000)).toEqual([]);
    expect(second.listUnnotified()).toEqual([]);
    const [ended] = update(second, [], 61_000);
    expect(ended).toMatchObject({ since: at(-3_000), until: at(1_000) });
    expect(second.listUnnotified()).toEqual([ended]);
  });

  it('continues the alerts of another node when it takes over, and forgets what it saw before', () => {
    const book = new AlertRegistry();
    update(book, [full], 0);
    book.record({ ...late, id: 'late', since: at(0) }, undefined, at(0));
    book.takeOver(codes, at(600_000));
    expect(update(book, [full], 600_000)).toEqual([]);
    expect(update(book, [], 659_999)).toEqual([]);
    expect(update(book, [], 660_000)).toMatchObject([{ id: 'late', until: at(600_000) }]);
  });

  it('keeps the first of two alerts for the same problem, and ignores late messages', () => {
    const book = new AlertRegistry();
    const [alert] = update(book, [late], 0) as [Alert];
    book.record({ ...alert, id: 'later', since: at(5) }, undefined, at(10));
    expect(book.read(at(10))).toEqual([alert]);
    const ended = { ...alert, until: at(20) };
    book.record(ended, undefined, at(20));
    book.record(alert, undefined, at(21));
    expect(book.read(at(21))).toEqual([ended]);
  });

  it('knows which changes the webhook has not accepted', () => {
    const book = new AlertRegistry();
    const [alert] = update(book, [late], 0) as [Alert];
    expect(book.listUnnotified()).toEqual([alert]);
    book.markNotified(alert);
    // This event was published before the webhook replied, but arrives after the reply.
    book.record(alert, undefined, at(5));
    expect(book.listUnnotified()).toEqual([]);
    const [ended] = update(book, [], 60_005) as [Alert];
    expect(book.listUnnotified()).toEqual([ended]);
    book.markNotified(ended);
    expect(book.listUnnotified()).toEqual([]);
  });

  it('does not notify about an alert that ended before its begin was sent', () => {
    const book = new AlertRegistry();
    update(book, [late], 0);
    update(book, [], 60_005);
    expect(book.listUnnotified()).toEqual([]);
  });

  it('publishes an active alert again before the event log forgets it, and a new text after a minute', () => {
    const book = new AlertRegistry();
    update(book, [late], 0);
    expect(update(book, [{ ...late, text: 'new' }], 59_000)).toEqual([]);
    expect(update(book, [{ ...late, text: 'newer' }], 60_000)).toMatchObject([{ text: 'newer' }]);
    expect(update(book, [{ ...late, text: 'newer' }], 60_000 + renewMs)).toHaveLength(1);
  });

  it('lists active alerts first, and forgets ended ones after a day or if there are too many', () => {
    const book = new AlertRegistry();
    update(book, [late], 0);
    const ended = (i: number): Alert => ({ ...full, id: `${i}`, since: at(i), until: at(i + 1) });
    for (let i = 1; i <= endedAlertsMax + 5; i++) book.record(ended(i), 'end', at(i));
    expect(book.read(at(1_000)).map(({ id }) => id)).toHaveLength(endedAlertsMax + 1);
    expect(book.read(at(1_000))[0]?.code).toBe('HEARTBEATS_LATE');
    expect(book.read(at(alertAgeMsMax + 1_000))).toHaveLength(1);
  });
});

it('reports a hundred nodes with the same problem in one alert, which lasts until the last of them has recovered', () => {
  const book = new AlertRegistry();
  const many = Array.from({ length: 100 }, (_, i) => ({ ...late, node: parseNodeId(`n-${i}`) }));
  update(book, [late], 0);
  const [group, ...others] = update(book, [late, ...many], 1_000);
  expect({ node: group?.node, others }).toEqual({ node: undefined, others: [] });
  expect(group?.text).toMatch(/^100 nodes \(n-0, .* and 91 others\); for example, late$/);
  // The node that had its own alert keeps it.
  update(book, [late, ...many.slice(99)], 100_000);
  expect(book.listUnnotified().map(({ id }) => id)).toEqual([expect.stringContaining('node-4'), group?.id]);
  expect(update(book, [late], 200_000)).toMatchObject([{ id: group?.id, until: at(100_000) }]);
});

it('notifies of a shared alert again if further nodes join it, but not if nodes recover', () => {
  const book = new AlertRegistry();
  const many = Array.from({ length: 30 }, (_, i) => ({ ...late, node: parseNodeId(`n-${i}`) }));
  const notify = (nodes: number, ms: number): number => {
    update(book, many.slice(0, nodes), ms);
    return book.listUnnotified().map((alert) => book.markNotified(alert)).length;
  };
  const steps = [notify(11, 0), notify(1, 60_000), notify(5, 61_000), notify(5, 120_000), notify(5, 300_000)];
  expect(steps).toEqual([1, 0, 0, 1, 0]);
});
