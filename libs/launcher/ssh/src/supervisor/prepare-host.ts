import { formatBytes } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import { explainBrokenProgram } from '../core/obstacles.js';
import { type Runtime, runtimes } from '../core/probe.js';
import type { Plan } from '../link.js';
import type { BootScriptSession } from './boot-script-session.js';
import type { Program, Uploads } from './uploads.js';

/** The parts that bring programs to one host. */
export interface Delivery {
  readonly session: BootScriptSession;
  readonly uploads: Uploads;
  readonly env: Env;
  /** Receives the description of a slow step. */
  readonly onStep: (step: string, isUpload?: boolean) => void;
}

/**
 * Uploads the programs that the host lacks, and attaches to its node. The socket then belongs to the link. Returns the private folder of
 * the node. @throws Obstacle.
 */
export async function prepareHost(
  delivery: Delivery,
  missing: readonly Runtime[],
  plan: Omit<Plan, 'programs'>,
): Promise<string> {
  const { session, uploads } = delivery;
  const build = await uploads.findBuild();
  await deliver(delivery, build, 'das', () => packAhead(delivery, missing));
  const programs = [build.id];
  for (const runtime of missing) programs.push(await deliverRuntime(delivery, runtime));
  const encoded = Buffer.from(JSON.stringify({ ...plan, programs })).toString('base64url');
  const reply = await session.ask(`start ${build.id} ${encoded}`);
  session.finish();
  return reply.replace(/^linked /, '');
}

/** A host without this build probably lacks the other programs too. The later steps report a failure. */
function packAhead({ uploads, env }: Delivery, missing: readonly Runtime[]): void {
  const packFirst = async (runtime: Runtime): Promise<unknown> => {
    for await (const program of uploads.findRuntimes(runtime, env, () => undefined)) return uploads.pack(program);
    return undefined;
  };
  for (const runtime of missing) packFirst(runtime).catch(() => undefined);
}

/** Only a start on the host proves that a build runs there. Returns the ID of the first build that does. */
async function deliverRuntime(delivery: Delivery, runtime: Runtime): Promise<string> {
  const { session, uploads, env, onStep } = delivery;
  const title = runtimes[runtime];
  let reply = '';
  for await (const program of uploads.findRuntimes(runtime, env, () => onStep(`downloading ${title} for it`))) {
    await deliver(delivery, program, title);
    reply = await session.ask(`check ${runtime}`);
    if (reply === 'works') return program.id;
  }
  throw explainBrokenProgram(title, reply.replace(/^broken /, ''));
}

async function deliver(delivery: Delivery, program: Program, title: string, onMissing?: () => void): Promise<void> {
  const { session, uploads, onStep } = delivery;
  if ((await session.ask(`use ${program.id}`)) === 'present') return;
  const packing = uploads.pack(program);
  onMissing?.();
  const { file, bytes, digest } = await packing;
  onStep(`uploading ${title} (${formatBytes(bytes)}), which stays there`, true);
  await session.ask(`put ${program.id} ${bytes} ${digest}`);
  await session.send(file);
}
