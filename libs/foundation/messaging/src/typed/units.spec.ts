import { Fault, parseValid } from '@das/contracts';
import { z } from 'zod';
import { InvalidTransitionError } from '@das/kernel';
import { encodeHeaders, readHeaders } from '../headers.js';
import { parseProblem, toProblem, toFault } from '../rpc.js';
import { RunningHandlers } from '../running-handlers.js';
import { RunningRequests } from './request-handler.js';

const never = <T>(): Promise<T> => new Promise(() => undefined);

describe('RunningHandlers', () => {
  it('rejects work beyond its limit at once, and accepts work again when a handler has finished', async () => {
    const running = new RunningHandlers(1);
    let finish: () => void = () => undefined;
    const first = running.track(() => new Promise<void>((resolve) => (finish = resolve)));
    await expect(running.track(async () => 1)).rejects.toMatchObject({ code: 'SERVICE_UNAVAILABLE' });
    finish();
    await first;
    expect(await running.track(async () => 2)).toBe(2);
  });
});

describe('RunningRequests', () => {
  it('remembers requests up to its limit, and runs further requests separately', async () => {
    const requests = new RunningRequests<number>(1);
    void requests.run('a', never);
    let runs = 0;
    const act = async (): Promise<number> => ++runs;
    expect(await Promise.all([requests.run('b', act), requests.run('b', act)])).toEqual([1, 2]);
  });
});

describe('parseValid', () => {
  const schema = z.object({
    input: z.union([z.object({ items: z.array(z.number()) }), z.object({ range: z.tuple([z.number(), z.number()]) })]),
  });

  it('reports the innermost error of the best matching branch', () => {
    const fault = (() => {
      try {
        return parseValid(schema, { input: { items: [1, 'x'] } }, 'op');
      } catch (error) {
        return error;
      }
    })();
    expect(fault).toMatchObject({ code: 'REQUEST_INVALID', details: { field: 'input.items.1' } });
  });

  it('reports the expected and the actual type', () => {
    expect(() => parseValid(schema, 'text', 'op')).toThrow('op: expected object, got string');
    const one = z.object({ n: z.number() });
    expect(() => parseValid(one, {}, 'op')).toThrow('op: n: expected number, got nothing');
  });
});

describe('headers', () => {
  it('cannot be split by a line break in a value', () => {
    const list = encodeHeaders({ envelope: { id: 'i' }, headers: { Note: 'a\r\nX-Evil: 1' } });
    expect(list).toEqual([
      ['das-id', 'i'],
      ['note', 'a X-Evil: 1'],
    ]);
    expect(readHeaders(list).headers).toEqual({ note: 'a X-Evil: 1' });
  });
});

describe('problem documents', () => {
  it('can be converted back to the original fault', () => {
    const fault = new Fault('INPUT_NOT_JSON', 'line 3', {
      line: 3,
      text: '{',
      field: 'input',
      expected: 'JSON',
      hint: 'h',
    });
    expect(parseProblem(toProblem(fault))).toMatchObject({
      code: fault.code,
      message: fault.message,
      details: fault.details,
    });
  });

  it('with an unknown code or format become INTERNAL', () => {
    const problem = toProblem(new Fault('JOB_ENDED', 'x'));
    expect(parseProblem({ ...problem, code: 'NEW_CODE' }).code).toBe('INTERNAL');
    expect(parseProblem('nonsense').code).toBe('INTERNAL');
  });

  it('do not contain the stack of an error', () => {
    expect(toFault(new InvalidTransitionError('a', 'b', 'c')).code).toBe('INTERNAL');
    expect(JSON.stringify(toProblem(toFault(new Error('x'))))).not.toContain('stack');
  });
});
