import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { metrics, toPrometheusName } from './metrics.js';

const root = join(__dirname, '../../../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const names = Object.values(metrics).flatMap((metric) =>
  (metric.kind === 'histogram' ? ['_bucket', '_sum', '_count'] : ['']).map((end) => toPrometheusName(metric) + end),
);
const files = ['prometheus', 'grafana/dashboards'].flatMap((folder) =>
  readdirSync(join(root, 'infra', folder)).map((file) => `infra/${folder}/${file}`),
);

it.each(files)('%s uses only metrics that exist', (file) => {
  const used = read(file).match(/\bdas_[a-z_]+/g) ?? [];
  expect(used.filter((name) => !names.includes(name))).toEqual([]);
});

it.each(Object.values(metrics).map((metric) => [metric.name, metric] as const))(
  'docs/reference/metrics.md describes %s',
  (name, metric) => {
    const line = read('docs/reference/metrics.md')
      .split('\n')
      .find((row) => row.includes(`\`${name}\``));
    expect(line).toContain(`\`${toPrometheusName(metric)}\``);
    expect(line).toContain(metric.description);
  },
);
