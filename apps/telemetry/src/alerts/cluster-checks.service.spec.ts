import { FakeClock } from '@das/testing';
import { ClusterChecksService } from './cluster-checks.service.js';

it.each([
  ['false', ['127.0.0.1:1']],
  ['true', []],
])('tries announced addresses only outside of a loopback cluster (DAS_LOOPBACK=%s)', async (DAS_LOOPBACK, tried) => {
  const none = {} as never;
  const view = { findOwnStatus: jest.fn() } as never;
  const examiner = new ClusterChecksService(none, new FakeClock(), none, view, none, { DAS_LOOPBACK } as never);
  expect((await examiner.examineSelf(['127.0.0.1:1'])).unreachable).toEqual(tried);
});
