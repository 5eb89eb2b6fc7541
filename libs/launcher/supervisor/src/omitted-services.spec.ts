import { parseEnv } from 'node:util';
import { findLastStage, formatSettingsFile, listOmittedServices, predictRestUrl } from './omitted-services.js';

const options = { home: '/h', nodes: ['a'] };
const env = { DAS_NODE_SERVICES: 'membership, executor,results-store,telemetry' };

it('lists only the services that the user has left out', () => {
  expect(listOmittedServices({ ...options, env })).toEqual(['election', 'job-splitter']);
  expect(listOmittedServices({ ...options, env: {} })).toEqual([]);
  expect(listOmittedServices({ ...options, env, databaseUrl: 'none' })).toEqual([]);
});

it.each([
  [[], 'ready'],
  [['membership', 'executor', 'telemetry'], 'ready'],
  [['election'], 'started'],
  [['job-splitter'], 'started'],
  [['election', 'results-store'], 'configured'],
] as const)('a start without %j ends at the stage %s', (omitted, stage) => {
  expect(findLastStage(omitted)).toBe(stage);
});

it('predicts an address of the API that this machine can reach, with TLS if the node requires it', () => {
  const settings = { DAS_BIND: '0.0.0.0', DAS_REST_PORT: '8080' };
  expect(predictRestUrl(settings)).toBe('http://127.0.0.1:8080');
  expect(predictRestUrl({ ...settings, DAS_AUTHORITY: '/h/authority.json' })).toBe('https://127.0.0.1:8080');
});

it('saves the settings so that Node.js reads them unchanged, without the health port and other variables', () => {
  const settings = {
    DAS_HOME: "/home/o'brien/#1",
    DAS_DATABASE_URL: 'postgres://das:a"b\\n@host/das',
    OTEL_TRACES_EXPORTER: 'zipkin',
  };
  const text = formatSettingsFile({ ...settings, DAS_HEALTH_PORT: '9000', DAS_TOKEN: undefined, API_KEY: 'secret' });
  expect({ ...parseEnv(text) }).toEqual(settings);
});

it('refuses a setting that Node.js would read only in part', () =>
  expect(() => formatSettingsFile({ DAS_DATABASE_URL: "postgres://das:'`@host/das" })).toThrow(
    'DAS_DATABASE_URL contains both',
  ));
