import { type StoreClient, RefusedError } from '@das/store-client';
import { Fault, stageOutput } from '@das/contracts';
import { StepRows } from '@das/executor-core';
import { type PartId, parseJobId } from '@das/kernel';
import type { TypedReply } from '@das/messaging';
import { flushPromises } from '@das/testing';
import { Output, OutputBudget } from './output.js';

describe('the output of an attempt', () => {
  const attempt = { job: parseJobId('j'), generation: 1, part: 'gather:0-1' as PartId, attempt: 1 };
  const { signal } = new AbortController();
  const large = 1_000_000;
  let outputBudget: OutputBudget;
  let rows: StepRows;
  let output: Output;
  let requests: Array<{ body: { runId?: string }; resolve: (outcome: string) => void; reject: (error: Error) => void }>;
  beforeEach(() => {
    requests = [];
    outputBudget = new OutputBudget(10 * large);
    rows = new StepRows('gather', 0);
    const ask: StoreClient['askUntilReply'] = (operation, body) =>
      new Promise((resolve, reject) => {
        expect(operation.name).toBe(stageOutput.name);
        const answer = (outcome: string): void =>
          resolve({ body: { outcome }, raw: new Uint8Array() } as TypedReply<never>);
        requests.push({ body: body as { runId?: string }, resolve: answer, reject });
      });
    output = new Output(rows, attempt, 'run-1', { askUntilReply: ask } as StoreClient, outputBudget, signal);
  });
  const grow = (): void | Promise<void> => {
    rows.add(new Uint8Array(large));
    rows.add(new Uint8Array(1));
    return output.takeRows();
  };

  it('counts as buffered from its first row until it is staged', async () => {
    void grow();
    expect(outputBudget.bytes).toBe(large);
    await flushPromises();
    requests[0]?.resolve('staged');
    await flushPromises();
    expect({ bytes: outputBudget.bytes, runId: requests[0]?.body.runId }).toEqual({ bytes: 0, runId: 'run-1' });
  });

  it('is released once if it is dropped while it is staged', async () => {
    void grow();
    await flushPromises();
    output.drop();
    expect(outputBudget.bytes).toBe(0);
    requests[0]?.resolve('staged');
    await flushPromises();
    expect(outputBudget.bytes).toBe(0);
  });

  it('is not counted after it is dropped, even if the worker sends more', async () => {
    output.drop();
    void grow();
    output.drop();
    expect(outputBudget.bytes).toBe(0);
  });

  it.each([
    ['staleAttempt', RefusedError],
    ['fault', Fault],
  ])('stops the run of a worker whose rows the store rejects: %s', async (outcome, kind) => {
    void grow();
    await flushPromises();
    if (outcome === 'fault') requests[0]?.reject(new Fault('PAYLOAD_TOO_LARGE', 'too many rows'));
    else requests[0]?.resolve(outcome);
    await flushPromises();
    // `grown` must return a rejected promise instead of throwing an exception. An exception would look like an error of the worker.
    const told = grow();
    await expect(told).rejects.toBeInstanceOf(kind);
    await expect(output.finish()).rejects.toBeInstanceOf(kind);
  });
});
