import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { type CgroupLimit, type Finding, type NodeView, shortenList } from '@das/contracts';
import { getStateFile, resolveHome } from '@das/cluster-home';
import { findProgram, listProgramFolders } from '@das/platform/basics';
import { startLimitMs } from '@das/kernel';
import type { Context } from '../../context.js';
import { findMountWarning, findSocketWarning } from '../../output/cluster/mount-warning.js';
import { hasSlots } from '../../output/cluster/start-warnings.js';

const run = promisify(execFile);
/** First user ID for scripts if DAS_SCRIPT_UID_BASE is not set. The executor has the same default. */
const uidBase = 64_000;

/**
 * Checks the Python interpreter and the sandbox for scripts. Searches for Python in the same way as the executor, because the shell may use
 * a different interpreter.
 */
export async function checkScriptTools(context: Context): Promise<Finding[]> {
  const owner = await findNodeUser(context);
  const python = await checkPython(context, owner === 0);
  return hasSlots(context.io.env)
    ? [python, await checkBubblewrap(context), await checkRemoteExecution(context)]
    : [python];
}

async function checkRemoteExecution({ io, clock }: Context): Promise<Finding> {
  const warning = (await findMountWarning(io.env, clock)) ?? (await findSocketWarning(io.env, clock));
  const message = warning ?? 'this machine can run the jobs of other machines with their files and programs';
  return { level: warning === undefined ? 'ok' : 'warning', what: 'remote execution', message };
}

/** Reports which Python interpreter runs scripts. @throws InterpreterMissingError, with the message of the executor. */
async function checkPython({ io, clock }: Context, asRoot: boolean): Promise<Finding> {
  const { env } = io;
  // The sandbox library is imported here, so that other commands do not have to load it.
  const { findPython, getProbeUid } = await import('@das/sandbox');
  const uid =
    asRoot && process.getuid?.() === 0 ? getProbeUid(Number(env['DAS_SCRIPT_UID_BASE']) || uidBase) : undefined;
  const chosen = env['DAS_PYTHON'] || undefined;
  const jobs = await findPython({ chosen, path: env['PATH'], further: listProgramFolders(env), uid, clock });
  const found = `${jobs.version} ${jobs.path} runs scripts`;
  const shell = await findShellPython(env);
  if (chosen !== undefined || shell === undefined || shell === jobs.path)
    return { level: 'ok', what: 'python', message: found };
  const message = `${found}, not ${shell}, which is first on your PATH. Scripts cannot use packages of that interpreter (set DAS_PYTHON to change this)`;
  return { level: 'warning', what: 'python', message };
}

async function findShellPython(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const result = run('python3', ['-c', 'import sys; print(sys.executable)'], { timeout: startLimitMs, env });
  return result.then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );
}

/** Checks whether bubblewrap is installed on this machine. {@link checkSandboxes} reports which sandbox each node uses. */
async function checkBubblewrap({ io: { env } }: Context): Promise<Finding> {
  const what = 'bubblewrap';
  return run(findProgram('bwrap', env['PATH'], listProgramFolders(env)) ?? 'bwrap', ['--version'], {
    timeout: startLimitMs,
    env,
  }).then(
    ({ stdout }): Finding => ({ level: 'ok', what, message: stdout.trim() }),
    (): Finding => ({
      level: 'warning',
      what,
      message: 'not found: nodes on this machine use Landlock, which is a weaker sandbox, or refuse sandbox jobs',
    }),
  );
}

/** Reports the sandbox mode of each node that needs one. */
export function checkSandboxes(nodes: readonly NodeView[]): Finding[] {
  const alive = nodes.filter(({ state, slots, sandboxWarning }) => state === 'alive' && (slots > 0 || sandboxWarning));
  const findNodes = (mode: NodeView['sandbox']): string[] =>
    alive.filter(({ sandbox }) => sandbox === mode).map(({ name }) => name);
  const limited = alive.filter(({ sandbox, sandboxWarning }) => sandbox === 'bwrap' && sandboxWarning !== undefined);
  const names: string[] = limited.map(({ name }) => name);
  const strong = findNodes('bwrap').filter((name) => !names.includes(name));
  const weak = findNodes('landlock');
  const open = findNodes('none');
  const toFindings = (level: Finding['level'], found: readonly string[], message: string): Finding[] =>
    found.length === 0 ? [] : [{ level, what: 'sandbox', message: `${message} on ${formatNames(found)}` }];
  return [
    ...toFindings('ok', strong, 'bwrap'),
    ...quoteWarning(limited),
    ...quoteWarning(alive.filter(({ sandbox, sandboxWarning }) => sandbox === undefined && sandboxWarning)),
    ...toFindings(
      'warning',
      weak,
      'landlock, which is weaker than bwrap and hides /proc (docs/reference/security.md),',
    ),
    ...toFindings(
      'warning',
      open,
      'none (DAS_SANDBOX=none): scripts have all permissions of their user, so run only trusted scripts',
    ),
  ];
}

/** Reports the warning of the first node for all of them. */
const quoteWarning = (nodes: readonly NodeView[]): Finding[] =>
  nodes.slice(0, 1).map(({ sandboxWarning }) => ({
    level: 'warning',
    what: 'sandbox',
    message: `on ${formatNames(nodes.map(({ name }) => name))}, ${sandboxWarning}`,
  }));

const formatNames = (names: readonly string[]): string => shortenList(names).join(', ');

/** Reports how each node enforces the limits of a job. The weakest enforcement comes last. */
export function checkLimits(nodes: readonly NodeView[]): Finding[] {
  const known = nodes.filter(
    ({ state, slots, cgroupLimits }) => state === 'alive' && slots > 0 && cgroupLimits !== undefined,
  );
  const findNodes = (...limits: readonly CgroupLimit[]): string =>
    formatNames(
      known
        .filter(
          ({ cgroupLimits = [] }) =>
            cgroupLimits.length === limits.length && limits.every((limit) => cgroupLimits.includes(limit)),
        )
        .map(({ name }) => name),
    );
  const toFindings = (level: Finding['level'], names: string, message: string): Finding[] =>
    names === '' ? [] : [{ level, what: 'limits', message: `${message} (nodes: ${names})` }];
  return [
    ...toFindings(
      'ok',
      findNodes('memory', 'processes'),
      'control groups limit the memory and the number of processes of a worker, including its child processes',
    ),
    ...toFindings(
      'warning',
      findNodes('memory'),
      `control groups limit the memory of a worker, including its child processes; ${processesOnly}`,
    ),
    ...toFindings(
      'warning',
      findNodes('processes'),
      `control groups limit the number of processes of a worker; ${memoryOnly}`,
    ),
    ...toFindings('warning', findNodes(), `control groups are not available: ${memoryOnly}; ${processesOnly}`),
  ];
}
const memoryOnly = 'the node measures memory at intervals, so a script can exceed its limit briefly';
const processesOnly =
  'the process limit counts all processes of the same user, which is the user of the node unless root started it';

/**
 * Returns the ID of the user who started the local cluster. If no cluster runs or {@link resolveHome} rejects the home, returns the ID of
 * the current user.
 */
async function findNodeUser({ options, io }: Context): Promise<number | undefined> {
  try {
    return (await stat(getStateFile(resolveHome(options, io)))).uid;
  } catch {
    return process.getuid?.();
  }
}
