// @tier release
import { join } from 'node:path';
import { createId } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, patientDetectors, until, userHome, writeFiles } from '../support/harness.js';
import { OtlpReceiver } from '../support/otlp-receiver.js';
import { listSecrets, readFolder, tryRead } from './home-secrets.js';

needsCluster();

const folder = createTestFolder();
const home = join(folder, 'home');

it('shows no secret of a secured cluster in logs, processes, events, traces or JSON output', async () => {
  const receiver = await OtlpReceiver.listen();
  const password = createId();
  await writeFiles(folder, {
    'job.py': 'def map(item): return item\n',
    hook: `alert-webhook=http://u:${password}@127.0.0.1:1/`,
  });
  const env = {
    ...process.env,
    ...userHome,
    ...patientDetectors,
    ...{ DAS_HOME: home, DAS_TLS: 'on', DAS_LOG_LEVEL: 'debug', DAS_TRACE_DETAILS: 'true' },
    ...{ DAS_INITIAL_CONFIG: '', DAS_INITIAL_CONFIG_FILE: 'hook', OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url },
    ...{ OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json', OTEL_BSP_SCHEDULE_DELAY: '200' },
  };
  const das = (...words: string[]) => startProcess([process.execPath, dasProgram, ...words], folder, env).ended;
  try {
    expect(await das('up', '--detach')).toMatchObject({ code: 0 });
    const job = (await das('run', 'job.py', '--range', '0:2', '--detach')).stdout.trim();
    expect(job).toMatch(/^j-/);
    const commands = [
      ['job', 'events', job, '--follow'],
      ['job', job],
      ['status'],
      ['nodes', '--wide'],
      ['doctor'],
      ['config', 'list'],
    ];
    const outputs = await Promise.all(commands.map((words) => das('--json', ...words)));
    await until('traces and logs have arrived', async () => receiver.spans.length > 0 && receiver.logs.length > 0);
    const places = {
      outputs: JSON.stringify(outputs),
      processes: readFolder('/proc', 'cmdline'),
      logs: readFolder(join(home, 'log')) + tryRead(join(home, 'nats/nats.log')) + tryRead(join(home, 'cluster.json')),
      telemetry: JSON.stringify([receiver.spans, receiver.logs]),
    };
    const secrets = [password, ...listSecrets(home)];
    expect(secrets.length).toBeGreaterThan(8);
    const leaks = Object.entries(places).filter(([, text]) => secrets.some((secret) => text.includes(secret)));
    expect(leaks.map(([place]) => place)).toEqual([]);
  } finally {
    await das('down');
    await receiver.close();
  }
});
