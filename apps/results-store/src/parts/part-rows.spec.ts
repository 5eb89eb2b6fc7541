import { parseNodeId } from '@das/kernel';
import { type StoredPart, createPart } from '@das/store-core';
import { ranMsMax } from '../database/codes.js';
import { fromEndedPartRow, toEndedPartJson } from './part-rows.js';
import type { PartEntity } from './part.entity.js';

describe('the times of the only attempt of a part', () => {
  it.each([
    ['are in columns', 700, 700],
    ['are in the text if the attempt ran for more than 24 days', ranMsMax + 1, -1],
    ['are in the text if the clock of the database went back', -700, -1],
  ])('%s', (_, ran, column) => {
    const startedAt = 1_790_000_000_000;
    const attempt = {
      attempt: 1,
      node: parseNodeId('a'),
      term: 1,
      state: 'committed',
      startedAt,
      endedAt: startedAt + ran,
    } as const;
    const part: StoredPart = { ...createPart('map', 0, 9, 0), state: 'committed', attempts: [attempt] };
    const { attempts, assigned_at, ran_ms } = toEndedPartJson({ no: 1, generation: 0 }, part);
    expect(ran_ms).toBe(column);
    const row = { kind: 1, state: 0, slot: -1, failure: '', attempts, assigned_at, ran_ms } as PartEntity;
    expect(fromEndedPartRow(row).attempts).toEqual([attempt]);
  });
});
