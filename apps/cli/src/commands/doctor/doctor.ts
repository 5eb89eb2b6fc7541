import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { NoClusterError } from '@das/api-client';
import { type Finding, api, serverRecordName } from '@das/contracts';
import {
  findGivenUrl,
  findSupervisor,
  readHomeRecord,
  readState,
  resolveHome,
  resolveOwnHome,
} from '@das/cluster-home';
import { getErrorMessage, startLimitMs, succeeds } from '@das/kernel';
import { installCommand, listProgramFolders } from '@das/platform/basics';
import { findServerPrograms } from '@das/replication/check';
import { findHomePostgres, findNatsServer } from '@das/embedded-servers';
import { isMqttUrl } from '@das/supervisor';
import type { Context, GlobalOptions } from '../../context.js';
import type { Diagnosis } from '../../core/status/facts.js';
import { ExitError, exitCodes } from '../../errors.js';
import { checkNatsServers } from '../../output/cluster/nats-advisory.js';
import { findNoexecWarning } from '../../output/cluster/start-warnings.js';
import { examine, hasFault } from '../status/examine.js';
import { type ClusterView, describeSurvival, listLeaderProblems } from '../status/examine-cluster.js';
import { describeOwnNodes, loginStep } from '../status/status.js';
import { formatPrograms, installMissing } from '../up/install-missing.js';
import { describeUnsupportedSystem, listMissingPrograms } from '../up/prepare-machine.js';
import { withSavedSettings } from '../up/saved-start.js';
import { checkDisk, checkOpenFiles, checkProxy, describePythonClient, findLeftovers } from './doctor-local.js';
import { checkMqtt } from './doctor-mqtt.js';
import { checkLimits, checkSandboxes, checkScriptTools } from './doctor-scripts.js';
import { checkNodeVersion } from './doctor-versions.js';

const run = promisify(execFile);
type LocalState = Awaited<ReturnType<typeof readState>>;

/** `das doctor`: checks this machine and the cluster. The exit code is 1 if a finding is a `fault`. */
export async function runDoctor(given: Context<GlobalOptions & { readonly install?: boolean }>): Promise<void> {
  const context = await withSavedSettings(given);
  if (given.options.install === true) return installPrograms(context);
  const home = await examineHome(context);
  const usedUrl = home.state?.nats?.url ?? '';
  const mqttUrl = isMqttUrl(usedUrl) ? usedUrl : context.io.env['DAS_MQTT_URL'];
  const findings = [
    checkNodeVersion(process.versions.node, context.clock.now()),
    ...checkOpenFiles(await readFile('/proc/self/limits', 'utf8').catch(() => '')),
    ...checkProxy(context.io.env),
    ...(await describePythonClient()),
    ...(await checkMachine(context, !mqttUrl, await isOnlyClient(context, home.state))),
    ...(mqttUrl ? [await checkMqtt(context, mqttUrl)] : []),
    ...(await checkNatsServers(usedUrl, context.clock)),
    ...home.findings,
    ...(await checkCluster(context)),
  ];
  const marks = { ok: 'ok     ', warning: 'warning', fault: 'fault  ' } as const;
  await context.print(
    findings,
    findings.map(({ level, what, message }) => `${marks[level]}  ${what}: ${message}`).join('\n'),
  );
  if (findings.some(({ level }) => level === 'fault')) throw new ExitError(exitCodes.failed);
}

/** Returns true if the commands of this machine use a cluster at a given address, and no node is set up here. */
async function isOnlyClient({ options, io }: Context, state: LocalState): Promise<boolean> {
  if (findGivenUrl(options, io.env) === undefined || state !== undefined) return false;
  const home = resolveOwnHome(options, io);
  const record = home === undefined ? undefined : await readHomeRecord(home);
  return (record?.up ?? record?.join) === undefined;
}

async function findStartCommand(home: string | undefined): Promise<'up' | 'join' | 'server'> {
  if (home === undefined) return 'up';
  if (existsSync(join(home, serverRecordName))) return 'server';
  const record = await readHomeRecord(home);
  return record.join && !record.up ? 'join' : 'up';
}

async function installPrograms(context: Context): Promise<void> {
  const home = resolveOwnHome(context.options, context.io);
  const missing = await listMissingPrograms(context.io.env, await findStartCommand(home), home);
  if (missing.length > 0) await installMissing(context, missing, { isAllowed: true });
  await context.print({ missing }, 'this machine has the programs that it needs');
}

/** Checks the programs of a node. If some are missing, the last finding is the command that installs them. */
async function checkMachine(context: Context, usesNats: boolean, isClient: boolean): Promise<Finding[]> {
  const { options, io } = context;
  const unsupported = describeUnsupportedSystem();
  if (unsupported) return [{ level: 'ok', what: 'system', message: unsupported.message }];
  const home = resolveOwnHome(options, io);
  // Like a machine that joins, a client needs neither NATS nor Postgres.
  const command = isClient ? 'join' : await findStartCommand(home);
  const isServer = command === 'server';
  const checks = [
    runCheck('machine', () => checkRestrictions(context, home)),
    runCheck('python', () => checkScriptTools(context)),
    ...(command === 'up' ? checkServers(context, usesNats) : []),
    ...(isServer ? [...checkServers(context, false), runCheck('servers', () => checkServerPrograms(context))] : []),
  ];
  const findings = (await Promise.all(checks)).flat();
  const missing = (await listMissingPrograms(io.env, command, home)).filter(
    (name) => usesNats || name !== 'nats-server',
  );
  const message = `\`${installCommand}\` downloads ${formatPrograms(missing)}`;
  if (missing.length > 0) findings.push({ level: 'warning', what: 'install', message });
  return findings;
}

async function checkRestrictions({ io }: Context, home: string | undefined): Promise<Finding[]> {
  const message = home && (await findNoexecWarning(home, io.env));
  return message ? [{ level: 'warning', what: 'disk', message }] : [];
}

async function checkServerPrograms({ io }: Context): Promise<Finding[]> {
  return [{ level: 'ok', what: 'servers', message: Object.values(await findServerPrograms(io.env)).join(', ') }];
}

/** Checks the servers that `das up` starts. */
function checkServers({ options, io }: Context, usesNats: boolean): Promise<Finding[]>[] {
  const { env } = io;
  const check = (what: string, setting: string, find: () => Promise<string>): Promise<Finding[]> =>
    runCheck(what, async () => {
      const message = env[setting] || env[`${setting}_FILE`] ? `not needed: ${setting} is set` : await find();
      return [{ level: 'ok', what, message }];
    });
  return [
    ...(usesNats
      ? [
          check('nats-server', 'DAS_NATS_URL', () =>
            readVersion(findNatsServer(env['PATH'], listProgramFolders(env)), ['--version'], env),
          ),
        ]
      : []),
    check('postgres', 'DAS_DATABASE_URL', () => findHomePostgres(resolveOwnHome(options, io), env).catch(addHint)),
  ];
}

/** Returns the findings of a check. If the check throws, the finding is the first line of the error. */
function runCheck(what: string, check: () => Promise<Finding[]>): Promise<Finding[]> {
  return check().catch((thrown: unknown): Finding[] => {
    const [message = ''] = getErrorMessage(thrown).split('\n');
    return [{ level: 'fault', what, message }];
  });
}

function addHint(thrown: Error & { hint?: string }): never {
  throw thrown.hint === undefined ? thrown : new Error(`${thrown.message}: ${thrown.hint}`);
}

async function readVersion(program: string, args: string[], env: NodeJS.ProcessEnv): Promise<string> {
  const { stdout } = await run(program, args, { timeout: startLimitMs, env }).catch(
    (thrown: { stderr?: string; message: string }) => {
      throw new Error(thrown.stderr?.trim() || thrown.message);
    },
  );
  return stdout.trim();
}

/**
 * Checks the home and its disk, and returns the state of the cluster in the home. If the current user must not use the home, reports a
 * finding instead of throwing, because a cluster at another address works without the home.
 */
async function examineHome({ io, options }: Context): Promise<{ findings: Finding[]; state?: LocalState }> {
  try {
    const home = resolveHome(options, io);
    const state = await readState(home);
    const findings = [...(await checkDisk(home)), ...(await findLeftovers(home, state))];
    if (state && !(await readHomeRecord(home)).joined) findings.push(...(await checkTokenFile(state.tokenFile)));
    if ((await findSupervisor(home)) === undefined && state) {
      const message = `${home} belongs to a cluster that did not stop properly; the next \`das up\` cleans it up`;
      findings.push({ level: 'warning', what: 'home', message });
    }
    return { findings, state };
  } catch (thrown) {
    return { findings: [{ level: 'fault', what: 'home', message: getErrorMessage(thrown) }] };
  }
}

async function checkCluster(context: Context): Promise<Finding[]> {
  try {
    const client = await context.createClient();
    const { machine, cluster, troubles } = await examine(context);
    // A cluster that only this machine uses is often stopped, and that is no fault of the machine.
    const isUnused = ({ code }: Diagnosis): boolean => code === 'stopped' && machine?.role === 'first';
    const findings = troubles
      .filter(({ code }) => code !== 'disk')
      .map((one): Finding => ({
        level: isUnused(one) ? 'warning' : one.level,
        what: 'cluster',
        message: `${one.cause}; ${one.next}`,
      }));
    if (cluster) findings.push(...describeCluster(cluster));
    if (hasFault(troubles)) return findings;
    if (cluster)
      return [...findings, ...(await client.call(api.checkCluster, {}).catch(describeSkippedChecks)).findings];
    const own = machine ? describeOwnNodes(machine) : [];
    return [
      ...findings,
      ...own.map((line): Finding => ({ level: 'ok', what: 'cluster', message: `${line}; ${loginStep}` })),
    ];
  } catch (thrown) {
    const isUnknown = thrown instanceof NoClusterError && (await context.createClient()).urls.length === 0;
    if (isUnknown)
      return [{ level: 'warning', what: 'cluster', message: 'none found; start one with `das up`, or set DAS_URL' }];
    return [{ level: 'fault', what: 'cluster', message: getErrorMessage(thrown) }];
  }
}

function describeCluster({ nodes, leader, survival }: ClusterView): Finding[] {
  const alive = nodes.filter(({ state }) => state === 'alive').length;
  return [
    {
      level: survival.survives ? 'ok' : survival.commitsWait ? 'fault' : 'warning',
      what: 'servers',
      message: describeSurvival(survival).join('; '),
    },
    {
      level: alive === nodes.length ? 'ok' : 'warning',
      what: 'cluster',
      message: `${alive} of ${nodes.length} nodes alive, leader ${leader?.leader ?? 'none'}`,
    },
    ...checkSandboxes(nodes),
    ...checkLimits(nodes),
    ...(leader ? listLeaderProblems(leader) : []).map((message): Finding => ({
      level: 'fault',
      what: 'election',
      message,
    })),
  ];
}

const describeSkippedChecks = (thrown: unknown): { findings: Finding[] } => ({
  findings: [{ level: 'warning', what: 'checks', message: `the cluster was not checked: ${getErrorMessage(thrown)}` }],
});

async function checkTokenFile(file: string): Promise<Finding[]> {
  return (await succeeds(access(file))) ? [] : [{ level: 'fault', what: 'token', message: `${file} cannot be read` }];
}
