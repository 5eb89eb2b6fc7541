import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { z } from 'zod';
import { commonConfig, loadCommonConfig, loadTokens } from './common-config.js';
import { ConfigError, loadConfig } from './config.js';

const collectFaults = (act: () => unknown): readonly { variable: string; message: string }[] => {
  try {
    act();
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.faults;
    throw error;
  }
};

describe('loadConfig', () => {
  const schema = z.object({
    DAS_SLOTS: z.coerce.number().int().min(1).default(2),
    DAS_KIND: z.enum(['a', 'b']).optional(),
    DAS_X_TOKEN: z.string().min(10).optional(),
  });

  it('reads the settings, adds defaults and freezes the result', () => {
    const config = loadConfig(schema, { DAS_SLOTS: '4', OTHER: 'x' });
    expect(config).toEqual({ DAS_SLOTS: 4 });
    expect(Object.isFrozen(config)).toBe(true);
    expect(loadConfig(schema, {}).DAS_SLOTS).toBe(2);
  });

  it('treats an empty value as not set', () => {
    expect(loadConfig(schema, { DAS_SLOTS: '' }).DAS_SLOTS).toBe(2);
  });

  it('reports all invalid settings together with their values, except for secrets', () => {
    const faults = collectFaults(() => loadConfig(schema, { DAS_SLOTS: '0', DAS_KIND: 'c', DAS_X_TOKEN: 'hush' }));
    expect(faults.map(({ variable }) => variable)).toEqual(['DAS_SLOTS', 'DAS_KIND', 'DAS_X_TOKEN']);
    expect(faults[0]?.message).toMatch(/1.*given: "0"/);
    expect(faults[2]?.message).not.toContain('hush');
  });

  it.each([
    ['DAS_INITIAL_CONFIG', 'hooks.example/hush'],
    ['OTEL_EXPORTER_OTLP_ENDPOINT', 'collector/hush'],
    ['DAS_OBJECTS', 's3://key:hush@bucket'],
  ])('does not report the invalid value of %s=%s', (name, value) => {
    const faults = collectFaults(() => loadConfig(z.object({ [name]: z.enum(['a']) }), { [name]: value }));
    expect(faults).toEqual([{ variable: name, message: expect.not.stringContaining('hush') }]);
  });
});

describe('loadCommonConfig', () => {
  it('requires only the name of the node', () => {
    expect(loadCommonConfig({ DAS_NODE: 'node-1' })).toMatchObject({
      DAS_NODE: 'node-1',
      DAS_HOME: '.das',
      DAS_NATS_URL: 'nats://127.0.0.1:4222',
      DAS_LOG_LEVEL: 'info',
      DAS_BIND: '127.0.0.1',
    });
    expect(collectFaults(() => loadCommonConfig({}))).toEqual([
      { variable: 'DAS_NODE', message: 'required: the name of this node' },
    ]);
  });

  it.each([
    [{ DAS_NODE: 'a.b' }, 'DAS_NODE'],
    [{ DAS_NATS_URL: 'http://x' }, 'DAS_NATS_URL'],
    [{ DAS_NATS_URL: 'nats://user:hush@x' }, 'DAS_NATS_URL'],
    [{ DAS_NATS_FALLBACK_URL: 'nats://user:hush@x' }, 'DAS_NATS_FALLBACK_URL'],
    [{ DAS_LOG_LEVEL: 'loud' }, 'DAS_LOG_LEVEL'],
    [{ DAS_HEALTH_PORT: '70000' }, 'DAS_HEALTH_PORT'],
  ])('rejects %j', (env, variable) => {
    expect(collectFaults(() => loadCommonConfig({ DAS_NODE: 'n', ...env })).map((fault) => fault.variable)).toEqual([
      variable,
    ]);
  });

  it('describes every setting', () => {
    for (const [name, setting] of Object.entries(commonConfig.shape)) {
      expect({ name, description: setting.description }).toEqual({ name, description: expect.stringMatching(/.{10}/) });
    }
  });
});

describe('loadTokens', () => {
  let dir: string;
  beforeEach(async () => {
    dir = createTestFolder();
  });

  it('reads one token for NATS and REST from the file, unless other settings contain them', async () => {
    const file = join(dir, 'token');
    await writeFile(file, ' shared\n');
    const of = (env: Record<string, string>) => loadTokens(loadCommonConfig({ DAS_NODE: 'n', ...env }));
    expect(of({ DAS_TOKEN_FILE: file })).toEqual({ nats: 'shared', rest: 'shared' });
    expect(of({ DAS_TOKEN_FILE: file, DAS_NATS_TOKEN: 'n' })).toEqual({ nats: 'n', rest: 'shared' });
    expect(of({ DAS_TOKEN: 'r' })).toEqual({ nats: undefined, rest: 'r' });
  });

  it('reports a missing or empty file', async () => {
    const file = join(dir, 'token');
    const read = () => loadTokens(loadCommonConfig({ DAS_NODE: 'n', DAS_TOKEN_FILE: file }));
    expect(collectFaults(read)[0]).toMatchObject({
      variable: 'DAS_TOKEN_FILE',
      message: expect.stringContaining('ENOENT') as string,
    });
    await writeFile(file, '\n');
    expect(collectFaults(read)[0]?.message).toContain('is empty');
  });
});
