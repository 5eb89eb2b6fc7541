import * as fc from 'fast-check';
import { planRetry, pauseFirstMs, pauseMaxMs } from './retry.js';
import { SenderSequences } from './sender-sequences.js';
import { matchesSubject } from './subjects.js';

describe('matchesSubject', () => {
  it.each([
    ['a.b', 'a.b', true],
    ['a.*', 'a.b', true],
    ['a.*', 'a', false],
    ['a.*', 'a.b.c', false],
    ['*.b', 'a.b', true],
    ['a.>', 'a.b.c', true],
    ['a.>', 'a', false],
    ['>', 'a', true],
    ['a.>.c', 'a.b.c', false],
    ['a.b', 'a.c', false],
    ['a.b.c', 'a.b', false],
  ])('%s matches %s: %s', (pattern, subject, expected) => {
    expect(matchesSubject(pattern, subject)).toBe(expected);
  });
});

describe('SenderSequences', () => {
  it('accepts the announcements of a sender in order', () => {
    const sequences = new SenderSequences();
    expect([1, 2, 3].map((seq) => sequences.checkSequence('n1', 'e', seq))).toEqual(['next', 'next', 'next']);
  });

  it('detects duplicates', () => {
    const sequences = new SenderSequences();
    sequences.checkSequence('n1', 'e', 1);
    sequences.checkSequence('n1', 'e', 2);
    expect(sequences.checkSequence('n1', 'e', 2)).toBe('duplicate');
    expect(sequences.checkSequence('n1', 'e', 1)).toBe('duplicate');
  });

  it('reports a gap once for a lost announcement, a late subscription and a restarted sender', () => {
    const sequences = new SenderSequences();
    expect(sequences.checkSequence('n1', 'e', 4)).toBe('gap');
    expect(sequences.checkSequence('n1', 'e', 6)).toBe('gap');
    expect(sequences.checkSequence('n1', 'e', 7)).toBe('next');
    expect(sequences.checkSequence('n1', 'f', 1)).toBe('gap');
    expect(sequences.checkSequence('n1', 'f', 2)).toBe('next');
  });

  it('distinguishes two instances with the same name', () => {
    const sequences = new SenderSequences();
    sequences.checkSequence('n1', 'e', 1);
    sequences.checkSequence('n1', 'f', 1);
    expect(sequences.checkSequence('n1', 'e', 2)).toBe('next');
    expect(sequences.checkSequence('n1', 'f', 2)).toBe('next');
    expect(sequences.checkSequence('n1', 'e', 2)).toBe('duplicate');
  });

  it('forgets the least recent sender beyond its limit, and reports a gap for the next announcement of that sender', () => {
    const sequences = new SenderSequences(2);
    sequences.checkSequence('a', 'e', 1);
    sequences.checkSequence('b', 'e', 1);
    sequences.checkSequence('a', 'e', 2);
    sequences.checkSequence('c', 'e', 1);
    expect(sequences.checkSequence('a', 'e', 3)).toBe('next');
    expect(sequences.checkSequence('b', 'e', 2)).toBe('gap');
  });

  it('notices the restart of an active sender, however many senders there were before', () => {
    const sequences = new SenderSequences(2);
    for (const [seq, other] of ['b', 'c', 'd'].entries()) {
      sequences.checkSequence('a', 'e', seq + 1);
      sequences.checkSequence(other, 'e', 1);
    }
    expect(sequences.checkSequence('a', 'f', 1)).toBe('gap');
  });

  it('delivers each announcement at most once, and reports every loss', () =>
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 20 }), { maxLength: 60 }), (arrivals) => {
        const sequences = new SenderSequences();
        const delivered: number[] = [];
        for (const seq of arrivals) {
          const check = sequences.checkSequence('n', 'e', seq);
          if (check === 'duplicate') continue;
          expect(check === 'gap').toBe(seq !== (delivered.at(-1) ?? 0) + 1);
          delivered.push(seq);
        }
        expect(delivered).toEqual([...new Set(delivered)].sort((a, b) => a - b));
      }),
    ));
});

describe('planRetry', () => {
  it('repeats a request after a missing reply, and never after a reply', () => {
    for (const code of ['REQUEST_TIMEOUT', 'SERVICE_UNAVAILABLE', 'BUS_UNAVAILABLE']) {
      expect(planRetry(code, 1, 1_000)).toEqual({ again: true, pauseMs: pauseFirstMs });
    }
    for (const code of ['REQUEST_INVALID', 'JOB_NOT_FOUND', 'PAYLOAD_TOO_LARGE', 'STORE_UNAVAILABLE', 'INTERNAL']) {
      expect(planRetry(code, 1, 1_000)).toEqual({ again: false });
    }
  });

  it('doubles the pause up to a limit, and never waits beyond the deadline', () => {
    const pauses = [1, 2, 3, 4, 5, 6, 7].map((tries) => planRetry('REQUEST_TIMEOUT', tries, 10_000));
    expect(pauses.map((next) => next.again && next.pauseMs)).toEqual([20, 40, 80, 160, 320, pauseMaxMs, pauseMaxMs]);
    expect(planRetry('REQUEST_TIMEOUT', 3, 80)).toEqual({ again: false });
    expect(planRetry('REQUEST_TIMEOUT', 3, 81)).toEqual({ again: true, pauseMs: 80 });
  });
});
