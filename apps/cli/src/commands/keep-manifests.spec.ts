import { PassThrough } from 'node:stream';
import { createTestFolder } from '@das/testing/folder';
import { createContext } from '../context.js';
import type { ProcessIo } from '../process-io.js';
import { keepManifests } from './keep-manifests.js';

it('serves its program after SIGTERM, until the program ends', async () => {
  const stdin = new PassThrough();
  const cwd = createTestFolder();
  const out = jest.fn(async () => undefined);
  let interrupt!: (signal: NodeJS.Signals) => void;
  const onInterrupt: ProcessIo['onInterrupt'] = (listener) => ((interrupt = listener), () => undefined);
  const io = {
    env: { HOME: cwd },
    cwd,
    stdin,
    piped: true,
    terminal: false,
    out,
    write: out,
    err: jest.fn(),
    onInterrupt,
  };
  const keeping = keepManifests(createContext(io, {}));
  interrupt('SIGTERM');
  stdin.end('{"number":7,"action":"end","key":"k"}\n');
  await keeping;
  expect(out.mock.calls).toEqual([['{"number":7}\n']]);
});
