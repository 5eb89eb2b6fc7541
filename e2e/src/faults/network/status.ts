import type { Site } from './site.js';
import { until } from '../../support/harness.js';

/** An entry of `troubles` in `das status --json`. */
interface Trouble {
  readonly level: string;
  readonly code: string;
  readonly cause: string;
  readonly next: string;
}

/** Runs `das` on a host, as a user whose login is stored on that host. `text` contains both outputs. */
export async function runDas(
  site: Site,
  host: string,
  ...args: string[]
): Promise<{ code: number | null; text: string }> {
  const { ended, out } = site.start(host, [
    'env',
    `HOME=${site.getHome(host)}-user`,
    process.execPath,
    site.getProgram(host),
    ...args,
  ]);
  return { code: await ended, text: out() };
}

/** Waits until `das status` on the host exits with 1, and names this fault first. */
export async function waitForFault(site: Site, host: string, code: string): Promise<Trouble> {
  let last = '';
  const look = async (): Promise<Trouble | false> => {
    const result = await runDas(site, host, 'status', '--json');
    last = result.text;
    const { troubles } = JSON.parse(/^\{"isHealthy".*/m.exec(last)?.[0] ?? '{"troubles":[]}') as {
      troubles: Trouble[];
    };
    const first = troubles.find(({ level }) => level === 'fault');
    return result.code === 1 && first?.code === code && first;
  };
  return until(`das status on ${host} reports ${code}`, look, 120_000).catch((thrown: unknown) => {
    throw new Error(`${String(thrown)}: ${last}`);
  });
}
