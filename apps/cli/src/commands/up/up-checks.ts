import { checkHomeIsFree } from '@das/cluster-home';
import { isPortFree, listenOnce } from '@das/embedded-servers';
import { parseInteger, createValueError } from '@das/kernel';
import { UsageError } from '../../core/parse.js';
import type { ProcessIo } from '../../process-io.js';

const portMax = 65_535;

/** The ports that an option selects: `count` consecutive ports, beginning with the port in `text`. */
export interface WantedPort {
  readonly option: '--port' | 'DAS_REST_PORT' | '--nats-port' | '--relay-port';
  readonly text: string | undefined;
  readonly count: number;
}

/** Returns the REST ports of `count` nodes. `--port` takes precedence over DAS_REST_PORT, in which 0 selects no port. */
export function selectRestPorts(flag: string | undefined, env: ProcessIo['env'], count: number): WantedPort {
  const setting = env['DAS_REST_PORT'];
  if (flag !== undefined || !setting || setting === '0') return { option: '--port', text: flag, count };
  return { option: 'DAS_REST_PORT', text: setting, count };
}

/** Checks the home, the address and the ports before any server is started. @throws HomeInUseError, UsageError. */
export async function checkStart(home: string, bind: string | undefined, wanted: readonly WantedPort[]): Promise<void> {
  await checkValues(bind, wanted);
  await checkHomeIsFree(home);
  for (const range of wanted) for (const port of listPorts(range)) await checkPort(port, range.option, bind);
}

/** Makes the checks that also work while a cluster runs in the home. @throws UsageError. */
export async function checkValues(bind: string | undefined, wanted: readonly WantedPort[]): Promise<void> {
  checkDistinct(wanted.flatMap((range) => listPorts(range).map((port) => ({ port, option: range.option }))));
  await checkBind(bind);
}

/** Parses the number of a port. @throws UsageError if it is invalid. */
export function parsePort(text: string | undefined, field: string): number | undefined {
  if (text === undefined) return undefined;
  const port = parseInteger(text, field, 1);
  if (port > portMax) throw new UsageError(`${port} is not a port`, { field, expected: `1 to ${portMax}` });
  return port;
}

function listPorts({ option, text, count }: WantedPort): number[] {
  const first = parsePort(text, option);
  if (first === undefined) return [];
  if (first + count - 1 > portMax)
    throw new UsageError(`${count} ports starting at ${first} would exceed the highest port, ${portMax}`, {
      field: option,
    });
  return Array.from({ length: count }, (_, index) => first + index);
}

function suggestPort(option: string): string {
  // A home saves the setting, so it is not enough to omit it.
  if (option === 'DAS_REST_PORT') return 'set DAS_REST_PORT=0 to use a free port';
  return option === '--relay-port' ? 'choose another port' : `omit ${option} to use a free port`;
}

function checkDistinct(ports: readonly { readonly port: number; readonly option: WantedPort['option'] }[]): void {
  const takers = new Map<number, WantedPort['option']>();
  for (const { port, option } of ports) {
    const taker = takers.get(port);
    if (taker !== undefined)
      throw new UsageError(`port ${port} is selected by both ${taker} and ${option}`, {
        field: option,
        expected: 'ports that do not overlap; each node uses one port, starting at --port',
        hint: suggestPort(option),
      });
    takers.set(port, option);
  }
}

/** Returns whether a server can listen on this address or host name. */
export const isOwnAddress = (bind: string): Promise<boolean> => isPortFree(0, bind);

const describeMissing = (bind: string): string =>
  `the last start used --bind ${bind}, which is no longer an address of this machine`;

/** Checks the address of the last `das join`. @throws UsageError if the machine no longer has it. */
export async function checkSavedBind(bind: string | undefined): Promise<void> {
  if (bind === undefined || (await isOwnAddress(bind))) return;
  throw new UsageError(describeMissing(bind), {
    hint: 'run `das join --bind ADDR` with its new address, or better its host name',
  });
}

/** Returns a warning if the machine no longer has the address of the last `das up`. The cluster then starts on loopback. */
export async function findBindWarning(bind: string | undefined): Promise<string | undefined> {
  if (bind === undefined || (await isOwnAddress(bind))) return undefined;
  return `${describeMissing(bind)}, so other machines cannot reach the cluster until the address returns. To move the cluster, run \`das down\` and \`das up --bind ADDR\`, best with a host name; then give the URL that it prints to \`das join NEW_URL\` and \`das login NEW_URL\` on the other machines`;
}

async function checkBind(bind: string | undefined): Promise<void> {
  if (bind !== undefined && !(await isOwnAddress(bind)))
    throw createValueError(
      bind,
      'an address of this machine',
      '--bind',
      'an address of this machine, e.g. 127.0.0.1, or 0.0.0.0 for all addresses',
    );
}

async function checkPort(port: number, field: string, bind = '127.0.0.1'): Promise<void> {
  const fault = await listenOnce(port, bind).catch(({ code = 'unknown' }: NodeJS.ErrnoException) => code);
  if (typeof fault === 'number') return;
  const reason =
    fault === 'EADDRINUSE' ? 'is in use' : fault === 'EACCES' ? 'requires root' : `cannot be used (${fault})`;
  throw new UsageError(`port ${port} ${reason}`, {
    field,
    expected: 'a free port',
    hint: suggestPort(field),
  });
}
