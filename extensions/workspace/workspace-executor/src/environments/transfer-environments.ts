import { hostname } from 'node:os';
import type { Assignment, JobSpec } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { combineWithLogin, moveVariables } from '@das/transfer-folders';
import type { OwnEnvironment } from '@das/workers';
import { Injectable } from '@nestjs/common';
import { RemoteJobs } from '../remote/remote-jobs.js';
import { getTempFolder, getTransferRoot } from '../remote/transfer/transfer-folder.js';
import { TransferPart } from '../remote/transfer/transfer-part.js';
import type { Environments, WorkspaceSetup } from './workspace-setup.js';
import { MachineService } from './machine.service.js';
import { InstalledLocales, formatLocaleNote } from './installed-locales.js';
import { createRefusal, refuseVariable } from './manifest-checker.js';
import { checkTimeZone, createOwnEnvironment } from './own-environments.js';
import { WriteConfiner } from './write-confiner.js';

/** No worker of a mount has this revision, so the two kinds never take each other's parts. */
const revision = -1;

/** Runs commands remotely with the programs of this machine. It needs neither FUSE nor namespaces (ADR 30). */
@Injectable()
export class TransferEnvironments implements Environments {
  readonly #locales = new InstalledLocales();

  constructor(
    private readonly host: MachineService,
    private readonly jobs: RemoteJobs,
    private readonly confiner: WriteConfiner,
  ) {}

  async open(spec: JobSpec, assignment: Assignment, signal: AbortSignal): Promise<WorkspaceSetup> {
    const { login } = this.host;
    if (login === undefined)
      throw createRefusal('only an SSH host can use its own programs', 'Name the machine with -S, or use --sandbox');
    const remotePart = new TransferPart({ spec, assignment, job: await this.jobs.open(spec), signal });
    const settings = await remotePart.readSettings();
    // Bash sets HOSTNAME itself, but other shells do not.
    const variables = combineWithLogin(settings, { HOSTNAME: hostname(), ...login.variables });
    const lacking = settings.transfer?.requiredVariables.find((name) => !variables[name]);
    if (lacking !== undefined) throw refuseVariable(lacking);
    checkTimeZone(settings);
    const confine = await this.confiner.open(spec, settings);
    const { replaced, substitute } = await this.#locales.fit(spec.job, { ...settings.variables, ...variables });
    await Promise.all([remotePart.announce(), this.#noteDifferences(spec, substitute)]);
    const own = await createOwnEnvironment(this.host, spec, {
      ...settings,
      variables: { ...variables, ...replaced },
    });
    if (confine !== undefined) remotePart.onDenial = (line) => this.#noteDenial(spec, line);
    return {
      ...own,
      binding: { ...own.binding, revision },
      hooks: {
        locateEnvironment({ place, gone }) {
          const moved = moveEnvironment(own.script.ownEnvironment!, settings, place.folder);
          return confine?.(moved, place.folder, gone) ?? moved;
        },
      },
      remotePart,
      recover: () => remotePart.recover(),
    };
  }

  /** The kernel does not report which write it has denied, so the note quotes the item. Its `line` is masked already. */
  async #noteDenial({ job }: JobSpec, line: string): Promise<void> {
    const { node, note } = this.host;
    const rule = 'Items can write there only to their copy of your project, to $TMPDIR and to caches';
    const advice = `If they must change another folder of ${node}, add --write FOLDER`;
    await note(job, `denied-${node}`, `an item reports "${line.slice(0, 200)}". ${rule}. ${advice}`);
  }

  /** `locale` is the one that replaces the submitter's. */
  async #noteDifferences({ job }: JobSpec, locale: string | undefined): Promise<void> {
    const { node, note, login } = this.host;
    const topic = `programs-${node}`;
    if (locale !== undefined) await note(job, topic, formatLocaleNote(node, locale), 'locale');
    else await note(job, topic, `${node} uses its own programs and settings, so results can differ`, 'programs');
    if (login?.problem === undefined) return;
    await note(
      job,
      `login-${node}`,
      `${node} runs items without the environment of its login, because ${login.problem}`,
    );
  }
}

function moveEnvironment(workspace: OwnEnvironment, settings: RemoteSettings, workerFolder: string): OwnEnvironment {
  const root = getTransferRoot(workerFolder);
  const folder = root + workspace.folder;
  const { HOME: loginHome = '' } = workspace.variables ?? {};
  const movesHome = settings.transfer?.movesHome === true;
  const moved = moveVariables(settings, { root, temp: getTempFolder(workerFolder), loginHome });
  // The host keeps its own caches, because a change of the submitter's home could not return.
  const cache = movesHome && { XDG_CACHE_HOME: `${loginHome}/.cache` };
  const home = movesHome && { HOME: root + settings.home };
  return {
    folder,
    codeFolder: workspace.codeFolder && root + workspace.codeFolder,
    variables: { ...cache, ...moved, ...workspace.variables, ...home, PWD: folder },
    isRemote: true,
    mayLackPrograms: true,
  };
}
