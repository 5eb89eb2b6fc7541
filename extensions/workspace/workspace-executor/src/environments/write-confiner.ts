import { dirname } from 'node:path';
import type { JobSpec } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { type Clock, succeeds } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import { CLOCK, CommonSettings } from '@das/platform';
import { readLandlockVersion, removeFolder } from '@das/sandbox';
import type { OwnEnvironment } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { WorkspaceSettings } from '../config.js';
import { getTempFolder, getTransferRoot } from '../remote/transfer/transfer-folder.js';
import { MachineService } from './machine.service.js';
import { createRefusal } from './manifest-checker.js';
import { createTempFolder, listDevices, openCaches, openNamedPlaces } from './writable-places.js';

/** Version 1 of Landlock forbids each rename into another folder, which ordinary programs need. */
const versionMin = 2;
/** Earlier versions cannot forbid `truncate()`. */
const versionWithTruncation = 3;
const optOut = 'export DAS_WRITE_CONFINEMENT=off';

/** Adds the confinement to the workspace of a new worker. `gone` resolves when that worker has ended. @throws file system errors. */
export type Confine = (
  workspace: OwnEnvironment,
  workerFolder: string,
  gone: Promise<unknown>,
) => Promise<OwnEnvironment>;

/** Keeps the items of a job with `--host-programs` from changing the other files of this host (ADR 30). */
@Injectable()
export class WriteConfiner {
  #kernelVersion: number | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly config: WorkspaceSettings,
    private readonly common: CommonSettings,
    private readonly host: MachineService,
  ) {}

  /** Returns undefined if the items run unconfined. @throws NodeIncompatibleError if this host cannot confine them; NotStartedError. */
  async open(spec: JobSpec, settings: RemoteSettings): Promise<Confine | undefined> {
    // The transfer options alone work as in GNU parallel.
    if (spec.workspace?.hostPrograms?.when !== 'always') return undefined;
    const login = this.host.login?.variables ?? {};
    const version = this.config.DAS_WRITE_CONFINEMENT === 'off' ? undefined : await this.#chooseVersion(spec);
    const named = await openNamedPlaces(spec.options.write ?? [], settings, login['HOME'] ?? '/');
    if (version === undefined) return undefined;
    return async (workspace, workerFolder, gone) => {
      const caches = await openCaches(login, this.#listOwnFolders(workerFolder));
      const temp = await createTempFolder(login, workerFolder);
      void gone.then(() => succeeds(removeFolder(temp)));
      // The worker's folder itself stays closed. Otherwise an item could replace its transfer folder by a link, which this node would empty.
      const writable = [getTransferRoot(workerFolder), getTempFolder(workerFolder), temp, ...caches, ...named];
      // The values of the submitter already lead to a writable folder.
      const names = ['TMPDIR', ...['TMP', 'TEMP'].filter((name) => login[name]?.startsWith('/'))];
      const moved = names.filter((name) => !settings.variables[name]).map((name) => [name, temp] as const);
      return {
        ...workspace,
        variables: { ...workspace.variables, ...Object.fromEntries(moved) },
        confinement: { version, writable, devices: await listDevices() },
      };
    };
  }

  async #chooseVersion({ job }: JobSpec): Promise<number> {
    const { node, note } = this.host;
    this.#kernelVersion ??= await readLandlockVersion(this.host.executor.python, this.clock);
    const [, versionMax = Infinity] = this.config.DAS_WRITE_CONFINEMENT.split('-');
    const version = Math.min(this.#kernelVersion, Number(versionMax));
    if (version < versionMin)
      throw createRefusal(
        'it cannot protect its files from your items, because it lacks version 2 of Landlock (Linux 5.19)',
        `To let items change all files of your account there, set DAS_SSH_SETUP='${optOut}', followed by ; and your setup line if you have one`,
      );
    const warning = `items can still empty files of your account on ${node}, because it lacks version 3 of Landlock (Linux 6.2)`;
    if (version < versionWithTruncation) await note(job, `landlock-${node}`, warning, 'landlock');
    return version;
  }

  /** The folders with the state and the programs of this node, and with the folders of its other workers. */
  #listOwnFolders(workerFolder: string): string[] {
    const code = this.host.executor.folders.code;
    return [this.common.DAS_HOME, code, dirname(workerFolder), locateFile('libs'), locateFile('extensions')];
  }
}
