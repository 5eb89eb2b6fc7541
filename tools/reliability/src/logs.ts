import { cp, readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** For each fault, the report contains the log lines from `beforeMs` before its start to `afterMs` after its start (ms). */
const beforeMs = 500;
const afterMs = 8_000;
const linesMax = 200;
const lineMax = 240;

/** Messages at level `info` that the report contains in addition to all warnings. */
const relevantInfo = /\b(?:leads|leader|scheduler|available again|executor is up|left)\b/;

interface Line {
  readonly time: number;
  readonly text: string;
}

/** Returns the log lines that the nodes wrote shortly before and after each of the given times, sorted by time. */
export async function readLogsAround(home: string, moments: readonly number[]): Promise<string[]> {
  const folder = join(home, 'log');
  const files = (await readdir(folder).catch(() => [])).filter((file) => file.endsWith('.log'));
  const all = await Promise.all(files.map(async (file) => parseLog(file, await readFile(join(folder, file), 'utf8'))));
  const isNear = ({ time }: Line): boolean => moments.some((at) => time > at - beforeMs && time < at + afterMs);
  const found = all
    .flat()
    .filter(isNear)
    .sort((one, other) => one.time - other.time);
  const shown = found.slice(-linesMax).map(({ time, text }) => `${new Date(time).toISOString().slice(11, 23)} ${text}`);
  return found.length > shown.length
    ? [`… ${found.length - shown.length} earlier lines are omitted …`, ...shown]
    : shown;
}

/** Copies the logs of all processes to a folder that is not deleted after the run. */
export async function keepLogs(home: string, folder: string): Promise<void> {
  for (const name of ['log', 'nats/nats.log', 'postgres/postgres.log'])
    await cp(join(home, name), join(folder, name), { recursive: true }).catch(() => undefined);
}

function parseLog(file: string, text: string): Line[] {
  return text.split('\n').flatMap((line) => {
    const record = parseRecord(line);
    if (record === undefined || typeof record['time'] !== 'string') return [];
    const { level, time, service, message, node, ...more } = record;
    if (level === 'info' && !relevantInfo.test(String(message))) return [];
    const rest = Object.keys(more).length > 0 ? ` ${JSON.stringify(more)}` : '';
    const source = typeof node === 'string' ? node : file;
    const entry = `${source} ${String(service)} ${String(level)}: ${String(message)}${rest}`;
    return [{ time: Date.parse(time), text: entry.slice(0, lineMax) }];
  });
}

function parseRecord(line: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(line) as Record<string, unknown>;
  } catch {
    return undefined;
  }
}
