import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { dirname } from 'node:path';
import { replaceFile } from '@das/atomic-fs';
import { findSupervisor, readState, resolveEndpoint, resolveHomes } from '@das/cluster-home';
import { formatShellWords, formatCount } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import { CliClient } from '../../client/cli-client.js';
import type { Context, GlobalOptions } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { stopSupervisor } from '../down.js';
import { countJobs } from '../up/idle-stop.js';
import { detachedReadyMs } from '../up/up-detached.js';
import { planUnit } from './plan-unit.js';
import { SystemdService } from './systemd.js';
import { formatUnit, isUnchanged, restartSeconds, runsHome } from './unit-text.js';

export interface ServiceOptions extends GlobalOptions {
  readonly name: string;
  readonly system?: boolean;
  readonly print?: boolean;
}

/** `das service install`: lets systemd repeat the last start of the home, now and after every boot. Resolves when the nodes are ready. */
export async function installService(context: Context<ServiceOptions>): Promise<void> {
  const { options, io } = context;
  const homes = resolveHomes(options, io);
  const service = new SystemdService(options.name, options.system === true, io.env);
  const { file, unit, isSystem } = service;
  const plan = await planUnit(context, homes, isSystem);
  const text = formatUnit(plan);
  if (options.print === true) return context.print({ file, text }, text.trimEnd());
  await checkFileIsOurs(service, homes.up);
  await service.checkManager();
  await checkNameIsFree(service);
  const das = formatShellWords(['das', '--home', homes.up]);
  checkRoot(
    service,
    `${das} service install --system --name ${options.name} --print | sudo tee ${file} && ${das} down && sudo systemctl enable --now ${unit}`,
  );
  const home = homes[plan.command];
  if (plan.command === 'up') await checkNoJobRuns(context, home);
  await mkdir(dirname(file), { recursive: true });
  await replaceFile(file, text, 0o644);
  await service.control('daemon-reload');
  await service.control('enable', unit);
  if (await stopSupervisor(context, home)) context.note('stopped the running nodes, so that systemd can start them');
  await service.control('restart', unit);
  const { username } = userInfo();
  if (!isSystem && !(await service.enableLingering(username)))
    context.warn(
      `the service runs only while you are logged in; to change this, run \`sudo loginctl enable-linger ${username}\``,
    );
  await waitForService(context, service, home);
  const lines = [`unit    ${file}`, `status  ${service.formatControl('status')}`, `logs    ${service.journalCommand}`];
  await context.print({ home, unit, file }, [...lines, `ready; systemd runs \`das ${plan.command}\``].join('\n'));
}

/** `das service uninstall`: stops the service and deletes its unit. The home stays. Succeeds if no unit exists. */
export async function uninstallService(context: Context<ServiceOptions>): Promise<void> {
  const { options, io } = context;
  const service = new SystemdService(options.name, options.system === true, io.env);
  const { file, unit } = service;
  if (!existsSync(file)) return context.print({ file, removed: false }, `no service is installed as ${file}`);
  const home = resolveHomes(options, io).up;
  await checkFileIsOurs(service, home);
  await service.checkManager();
  checkRoot(service, `sudo systemctl disable --now ${unit} && sudo rm ${file}`);
  await service.control('disable', '--now', unit);
  await rm(file);
  await service.control('daemon-reload');
  await context.print({ file, removed: true }, `stopped the service and deleted ${file}; the data stays in ${home}`);
}

/** `sudo das` would use the home of root, so the hint gives root only the steps that need it. */
function checkRoot({ isSystem }: SystemdService, steps: string): void {
  if (isSystem && userInfo().uid !== 0)
    throw new UsageError('only root can change the services of the system', { hint: `run: ${steps}` });
}

async function checkFileIsOurs(service: SystemdService, home: string): Promise<void> {
  const { file } = service;
  if (!existsSync(file)) return;
  const text = await readFile(file, 'utf8');
  if (!isUnchanged(text))
    throw new UsageError(`${file} was edited or comes from another program, so das does not touch it`, {
      hint: `choose another --name; or run \`${service.formatControl('disable --now')}\`, and delete the file`,
    });
  if (!runsHome(text, home))
    throw new UsageError(`${file} runs another home than ${home}`, {
      hint: 'choose another --name, or give the --home that this file contains',
    });
}

/** A new file would replace a unit with the same name in another folder of systemd, such as ssh.service. */
async function checkNameIsFree(service: SystemdService): Promise<void> {
  if (existsSync(service.file)) return;
  const other = await service.findLoadedFile();
  if (existsSync(other))
    throw new UsageError(`${service.unit} already exists as ${other}`, { hint: 'choose another --name' });
}

/** A restart would lose the progress of running items. */
async function checkNoJobRuns({ io, clock }: Context, home: string): Promise<void> {
  if ((await findSupervisor(home)) === undefined || (await readState(home))?.state !== 'ready') return;
  // DAS_URL and DAS_TOKEN can belong to another cluster.
  const { open } = await countJobs(new CliClient(await resolveEndpoint({ home }, { cwd: io.cwd, env: {} }), clock));
  if (open > 0)
    throw new UsageError(`the cluster in ${home} must restart as a service, but it runs ${formatCount(open, 'job')}`, {
      hint: 'wait for the jobs, or run `das down` first; the jobs continue after the start, and their running items begin again',
    });
}

async function waitForService({ clock }: Context, service: SystemdService, home: string): Promise<void> {
  const look = async (): Promise<'ready' | 'failed' | undefined> => {
    if (!(await service.isRunning())) return 'failed';
    return ['ready', 'waiting'].includes((await readState(home))?.state ?? '') ? 'ready' : undefined;
  };
  if ((await waitUntil(look, { clock, withinMs: detachedReadyMs, everyMs: 250 })) === 'ready') return;
  throw new Error(
    `the service is installed, but did not start; systemd tries again every ${restartSeconds} s, and \`${service.journalCommand}\` shows the reason`,
  );
}
