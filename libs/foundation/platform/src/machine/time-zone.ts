import { existsSync, readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import type { Env } from '../config.js';

const zoneFolder = '/usr/share/zoneinfo';
const utcPattern = /^(Etc\/)?(UTC0?|UCT|Universal|Zulu)$/;
/** The search for a copy reads hundreds of files. */
const namesOfCopies = new Map<string, string>();

/** Returns the time zone that the C library uses with these variables, as a value of `TZ` that means the same on any machine. */
export function readTimeZone({ TZ = '/etc/localtime' }: Env): string {
  const given = TZ.replace(/^:/, '');
  const zone = given.startsWith('/') ? tryOr(() => nameZoneFile(given), '') : given;
  return zone === '' || utcPattern.test(zone) ? 'UTC' : zone;
}

/** Returns whether the C library of this machine knows a value of `TZ`. It silently takes any other one for UTC. */
export const hasTimeZone = (zone: string): boolean =>
  zone === 'UTC' || /^(<[^>]+>|[A-Za-z]{3,})[+-]?\d/.test(zone) || existsSync(join(zoneFolder, zone));

function nameZoneFile(path: string): string {
  const content = readFileSync(path, 'latin1');
  // The last line has the present rule of the zone, in the syntax of `TZ` (RFC 9636).
  const rule = content.split('\n').at(-2) ?? '';
  const name = /\/zoneinfo[^/]*\/(?:posix\/)?(.+)$/.exec(realpathSync(path))?.[1];
  // A container can mount the zone of its host over the file of UTC.
  if (name !== undefined && (!utcPattern.test(name) || utcPattern.test(rule))) return name;
  if (utcPattern.test(rule)) return rule;
  if (!namesOfCopies.has(content)) namesOfCopies.set(content, tryOr(() => findCopy(content), undefined) ?? rule);
  return namesOfCopies.get(content)!;
}

function findCopy(content: string): string | undefined {
  const isCopy = (path: string): boolean =>
    tryOr(() => statSync(path).size === content.length && readFileSync(path, 'latin1') === content, false);
  return readdirSync(zoneFolder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /^[A-Z].*\//.test(name) && !utcPattern.test(name))
    .sort()
    .find((name) => isCopy(join(zoneFolder, name)));
}
