import type { Assignment, JobSpec, RemoteSettings } from '@das/contracts';
import { RemoteRefusedError } from '../../remote/attempt-file-session.js';
import type { PartContext } from './part-context.js';
import { PartSink } from './part-sink.js';

const spec = { functions: {}, options: {}, command: {} } as JobSpec;
const part = { kind: 'map', part: 'map:0-1', from: 0, to: 1, attempt: 1, remoteUse: 'final' } as Assignment;
const context = {
  bounds: {},
  items: {},
  locks: {},
  signal: new AbortController().signal,
  hideSecrets: (failure: unknown) => failure,
  getOutputs: () => new Set(),
} as unknown as PartContext;
const settings = { folder: '/p', home: '/h', workFolders: ['/p'] } as unknown as RemoteSettings;
const emptied = new RemoteRefusedError({ kind: 'unsupported', path: '/p/out', detail: 'empties a file' }, settings);
const readMessage = (sink: PartSink) => sink.toErrorCommit(emptied)?.request.failures.at(0)?.message;

it('names the error of the command if its files are refused, and no local node can run it', async () => {
  const sink = new PartSink(spec, part, context);
  const message = 'the command ended with exit code 1: cat: in: No such file or directory';
  const refusal = 'an item empties a file (out), and your machine takes no part in the job';
  expect(readMessage(sink)).toBe(refusal);

  await sink.addFailure(0, { code: 'COMMAND_FAILED', message });

  expect(readMessage(sink)).toBe(`${refusal}. Before that, ${message}`);
});
