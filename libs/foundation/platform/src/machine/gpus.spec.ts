import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findGpus } from './gpus.js';

const two = `echo '0, GPU-aa11, 00000000:3B:00.0'; echo '1, GPU-ab22, 00000000:AF:00.0'`;
const broken = 'echo Driver/library version mismatch; exit 18';

/** Finds the GPUs of a machine whose `nvidia-smi` runs the shell text `program`. */
async function find(program: string | undefined, env: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'das-gpus-'));
  const warnings: string[] = [];
  try {
    if (program !== undefined) writeFileSync(join(folder, 'nvidia-smi'), `#!/bin/sh\n${program}\n`, { mode: 0o755 });
    const gpus = await findGpus({ ...env, PATH: folder }, (message) => warnings.push(message));
    return { gpus, ids: gpus.map(({ id }) => id), warnings };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('the GPUs of a machine', () => {
  it.each([
    [two, {}, ['GPU-aa11', 'GPU-ab22']],
    [two, { CUDA_VISIBLE_DEVICES: '1' }, ['GPU-ab22']],
    [two, { CUDA_VISIBLE_DEVICES: '' }, []],
    [two, { CUDA_VISIBLE_DEVICES: '1', DAS_GPUS: 'GPU-aa, 0' }, ['GPU-aa11']],
    [broken, { DAS_GPUS: 'none' }, []],
    [undefined, {}, []],
    [undefined, { DAS_GPUS: '0,3' }, ['0', '3']],
  ])('are found: case %#', async (program, env, ids) => {
    expect(await find(program, env)).toMatchObject({ ids, warnings: [] });
  });

  it('have a device and a folder in /sys', async () => {
    const { gpus } = await find(two, { DAS_GPUS: '1' });
    expect(gpus).toMatchObject([{ device: '/dev/nvidia1', folders: ['/sys/bus/pci/devices/0000:af:00.0'] }]);
  });

  it.each([
    [broken, {}, 'nvidia-smi failed: Driver/library version mismatch'],
    [two, { CUDA_VISIBLE_DEVICES: '2' }, '"2" is not a GPU of this machine; use 0,1'],
    [undefined, { CUDA_VISIBLE_DEVICES: '63' }, '/dev/nvidia63 does not exist'],
  ])('are not used if they cannot be confirmed: case %#', async (program, env, warning) => {
    expect(await find(program, env)).toMatchObject({ ids: [], warnings: [expect.stringContaining(warning)] });
  });

  it.each([
    [two, '0,2', 'use 0,1'],
    [two, 'GPU-a', 'use 0,1'],
    [broken, '0', 'version mismatch'],
    [undefined, '../sda', 'use numbers such as 0,1'],
  ])('must exist if the operator names them: case %#', async (program, DAS_GPUS, message) => {
    await expect(find(program, { DAS_GPUS })).rejects.toThrow(message);
  });
});
