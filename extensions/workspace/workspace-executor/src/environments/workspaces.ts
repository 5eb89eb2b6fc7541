import { type Assignment, Fault, type JobSpec } from '@das/contracts';
import type { OwnParser } from '@das/environments';
import {
  type IntentFolder,
  type JournalFolder,
  decodeResults,
  ClientWatch,
  ManifestFolder,
  explainPrivateVariables,
  findRecordMismatch,
  selectJobVariables,
} from '@das/local-workspaces';
import { type Clock, succeeds } from '@das/kernel';
import { CLOCK, ENVIRONMENT, type Env } from '@das/platform';
import { NodeIncompatibleError } from '@das/workers';
import { ReturnedParts } from '@das/file-service';
import { Inject, Injectable } from '@nestjs/common';
import type { Environments, WorkspaceSetup } from './workspace-setup.js';
import { MachineService } from './machine.service.js';
import { inheritAttributes } from './inherit-attributes.js';
import { InstalledLocales, formatLocaleNote } from './installed-locales.js';
import {
  type OwnContext,
  type OwnSettings,
  checkTimeZone,
  createOwnEnvironment,
  createVariables,
} from './own-environments.js';
import { type CheckedManifest, ManifestChecker, NotSharedError, createRefusal } from './manifest-checker.js';
import { SharedStorage } from './shared-storage.js';
import { checkSlurmVariables, supplyTempFolder } from './shared-variables.js';

/** Where the journals of a job are, as this node sees it. */
export interface JournalPlace {
  readonly folder: JournalFolder;
  readonly boot: string;
}

export interface JobPlace extends JournalPlace, CheckedManifest {
  readonly intents: IntentFolder;
}

/** Runs workspace jobs locally: in the folder of their submitter, with the submitter's variables and rights (ADR 25). */
@Injectable()
export class Workspaces implements Environments {
  readonly #clients: ClientWatch;
  readonly #locales = new InstalledLocales();
  readonly #places = new WeakMap<CheckedManifest, JobPlace>();

  constructor(
    @Inject(CLOCK) clock: Clock,
    @Inject(ENVIRONMENT) private readonly env: Env,
    @Inject(MachineService) private readonly host: OwnContext,
    private readonly checker: ManifestChecker,
    private readonly manifests: ManifestFolder,
    private readonly sharedStorage: SharedStorage,
  ) {
    this.#clients = new ClientWatch(manifests, clock);
  }

  async open(spec: JobSpec, assignment: Assignment): Promise<WorkspaceSetup> {
    const checked = await this.#check(spec);
    const submitted = this.#toSettings(checked);
    const settings = checked.shares === 'files' ? await this.#fitToSystem(spec, submitted) : submitted;
    const base = await createOwnEnvironment(this.host, spec, settings);
    const own =
      checked.shares === 'machine'
        ? await inheritAttributes(this.host, spec, checked.manifest, base)
        : supplyTempFolder(base, checked.manifest);
    const recover = () => this.#recover(spec, assignment, checked).catch(refuseRecords);
    return { ...own, binding: { ...own.binding, sparesChildren: spec.command !== undefined }, recover };
  }

  /** Another host has its own system programs and locales. @throws NodeIncompatibleError if it lacks a locale that the job needs. */
  async #fitToSystem({ job, selectsLocale, workspace }: JobSpec, settings: OwnSettings): Promise<OwnSettings> {
    const { node, note } = this.host;
    checkTimeZone(settings);
    const { replaced, substitute } = await this.#locales.fit(job, settings.variables);
    if (substitute !== undefined && selectsLocale === true && workspace?.hostPrograms === undefined)
      throw createRefusal(
        'it lacks your locale, so the command could sort or format its output differently',
        `To use this node, install that locale there, or run the job with LC_ALL=${substitute}`,
      );
    await note(job, `shares-${node}`, `${node} shares your files, but uses its own system programs and /tmp`, 'shares');
    if (substitute !== undefined) await note(job, `locale-${node}`, formatLocaleNote(node, substitute), 'locale');
    return { ...settings, variables: { ...settings.variables, ...replaced } };
  }

  /** The first attempt of a part reads no file, unless it can have begun remotely. */
  async #recover({ workspace }: JobSpec, assignment: Assignment, { manifest }: CheckedManifest) {
    const returns = new ReturnedParts(manifest, this.manifests);
    const mayFollowRemoteAttempt =
      workspace?.mayRunRemotely === true && (assignment.attempt > 1 || assignment.remoteUse !== undefined);
    const returned = mayFollowRemoteAttempt ? await returns.takeOver(assignment) : undefined;
    return returned && decodeResults(returned.results, returned.failure);
  }

  /** @throws NodeIncompatibleError if this node does not run the job locally. */
  async findJournals(spec: JobSpec): Promise<JobPlace> {
    const { manifests } = this;
    const checked = await this.#check(spec);
    const id = spec.workspace?.id ?? '';
    return this.#places.getOrInsertComputed(checked, () => ({
      ...checked,
      folder: manifests.getJournals(id),
      intents: manifests.getIntents(id),
    }));
  }

  async #check(spec: JobSpec): Promise<CheckedManifest> {
    const checked = await this.checker.check(spec.workspace?.id ?? '');
    const forgery = findRecordMismatch(checked.manifest, spec);
    if (forgery !== undefined)
      throw createRefusal(`the job differs from your submission in its ${forgery}`, 'Submit the job again');
    // A host such as `-S localhost`, or one with your home on NFS, would change and delete the real files.
    if (checked.manifest.transfer?.keepsInputs && spec.workspace?.ownNodes?.includes(this.host.node) !== true)
      throw new NotSharedError('it shares your files, but the transfer options ask for copies', {
        code: 'sharedStorage',
      });
    // This also guards the journals, which an attempt in a mount must not take over.
    if (checked.shares === 'files') {
      const detail = explainPrivateVariables(checked.manifest);
      if (detail !== undefined) throw createRefusal(`an item ${detail}`, 'Submit the job again');
      await this.sharedStorage.check(spec, checked.manifest);
      checkSlurmVariables(checked.manifest, this.env);
    }
    // A job runs only while its client wants it (ADR 26). The leader retries until the job is cancelled or paused.
    if ((await this.#clients.observe(checked.manifest)) === 'present') return checked;
    throw new NodeIncompatibleError('CLIENT_ABSENT', 'it has no contact to the client of the job', '');
  }

  /** Returns whether this node has the account and the files of the submitter. */
  isOwn(workspace: string): Promise<boolean> {
    return succeeds(this.checker.check(workspace));
  }

  /** Returns what a worker needs to parse a script of the workspace. @throws NodeIncompatibleError. */
  async findParser(workspace: string): Promise<OwnParser> {
    const settings = this.#toSettings(await this.checker.check(workspace));
    const { interpreter: path, folder, codeFolder } = settings;
    if (path === undefined) throw createRefusal('the job is a command, which has no interpreter');
    return { interpreter: { path, folder, variables: createVariables(settings) }, codeFolder };
  }

  #toSettings({ manifest: whole, shares }: CheckedManifest): OwnSettings {
    const { env, sharedStorage } = this;
    const manifest = { ...whole, variables: selectJobVariables(whole) };
    const ofHost = shares === 'files' && { otherHost: env, variables: sharedStorage.extendPath(manifest) };
    return { ...manifest, secrets: manifest.grants.variables, ...ofHost };
  }
}

function refuseRecords(error: unknown): never {
  if (error instanceof Fault) throw error;
  const { code = 'unknown error' } = error as NodeJS.ErrnoException;
  throw createRefusal(`it cannot use the records of the job (${code})`, 'Make room in ~/.local/state/das');
}
