// @isolated Tracing registers itself globally, and reads process.env.
import { startLogExport } from './log-exporter.js';
import { createLogger } from '../logging.js';
import { withSpan } from './spans.js';
import { startTracing } from './exporters.js';

Object.assign(process.env, { OTEL_LOGS_EXPORTER: 'console', OTEL_TRACES_EXPORTER: 'console' });
const print = jest.spyOn(console, 'dir').mockImplementation(() => undefined);

const traceId = '0af7651916cd43dd8448eb211c80319c';
const traceparent = `00-${traceId}-b7ad6b7169203331-01`;

it('sends log lines with the trace, the job and the error, but no lines below the level or of other nodes', async () => {
  const identity = { node: 'n1', service: 'executor' };
  const exported = startLogExport(identity);
  const destination = { write: () => undefined };
  const log = createLogger({ ...identity, level: 'info', destination, onLine: exported.write });
  const tracing = await startTracing(identity, process.env);
  await tracing.run(() =>
    withSpan('x', { traceparent }, () => {
      log.warn({ job: 'j-1', err: new TypeError('bad') }, 'failed');
      log.debug({}, 'a detail');
      log.info({ origin: 'n2/executor' }, 'a warning of another node');
    }),
  );
  await exported.close();
  await tracing.shutdown();
  const records = print.mock.calls.map(([record]) => record as object).filter((record) => 'body' in record);
  expect(records.map(({ body }) => body)).toEqual(['failed']);
  expect(records[0]).toMatchObject({
    severityText: 'warn',
    traceId,
    attributes: { 'das.job': 'j-1', 'exception.type': 'TypeError', 'exception.message': 'bad' },
  });
});
