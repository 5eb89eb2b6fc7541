import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Variables } from '@das/contracts';
import { type RemoteSettings, sharedFoldersMax } from '@das/contracts/file-protocol';
import { getUserFolder } from '@das/platform/basics';
import {
  type WorkspaceManifest,
  selectAccounts,
  listMentionedVariables,
  listNamedVariables,
  readUser,
} from '@das/local-workspaces';
import { type PathRules, listSharedFolders } from '@das/path-rules';
import { contains } from '@das/kernel';
import { classifyVariables } from '@das/transfer-folders';
import { tryRead } from '@das/private-files';
import { openOwnDisk } from './inputs/own-disk.js';
import { findSentProject } from './inputs/project-sender.js';
import type { Inspector } from './inspector.js';
import type { JobRules } from './job-rules.js';

/** Describes a job for the nodes that run it remotely. @throws file system errors. */
export function describeJob(
  manifest: WorkspaceManifest,
  salt: string,
  rules: PathRules,
  variables: Variables,
): RemoteSettings {
  const { folder, codeFolder, interpreter, interpreterFlags, modulePath, umask, limits, grants } = manifest;
  const user = readUser();
  const readAccounts = (name: string): string => tryRead(() => readFileSync(`/etc/${name}`, 'utf8')) ?? '';
  return {
    folder: resolve(folder),
    home: getUserFolder(manifest.variables),
    codeFolder: codeFolder && resolve(codeFolder),
    interpreter,
    interpreterFlags: interpreterFlags && [...interpreterFlags],
    codeAt: manifest.codeAt,
    modulePath: modulePath && [...modulePath],
    uid: user.uid,
    gid: user.gid,
    umask,
    timeZone: manifest.timeZone,
    limits: Object.fromEntries(Object.entries(limits).map(([name, [soft, hard]]) => [name, [soft, hard]])),
    sharedFolders: listSharedFolders(rules).slice(0, sharedFoldersMax),
    accounts: selectAccounts({ passwd: readAccounts('passwd'), group: readAccounts('group') }, user),
    variables,
    secrets: [...grants.variables],
    profile: nameProfile(manifest, salt),
  };
}

/** Describes a job for the hosts that use their own programs. @throws file system errors. */
export function describeTransfer(
  manifest: WorkspaceManifest,
  variables: Variables,
  inspector: Inspector,
  rules: JobRules,
): RemoteSettings['transfer'] {
  const { include, variables: granted } = manifest.grants;
  const project = rules.root;
  const outside = include.filter((path) => project === undefined || !contains(project, path.replace(/:rw$/, '')));
  const uses = { granted, project, named: listNamedVariables(manifest), mentioned: listMentionedVariables(manifest) };
  return {
    ...classifyVariables(variables, uses, openOwnDisk(inspector)),
    project,
    sendsProject: findSentProject(manifest, rules) !== undefined,
    movesHome: outside.some((path) => contains(getUserFolder(manifest.variables), path)),
    savesOldVersions: true,
    keepsInputs: manifest.transfer?.keepsInputs,
  };
}

/** The first word of a command stands for its program. Jobs with one name only share their guesses, so a wrong name costs only time. */
function nameProfile({ folder, code, shellText, interpreter }: WorkspaceManifest, salt: string): string {
  const [program] = (shellText ?? code.command?.words?.[0] ?? code.filename).trim().split(/\s/, 1);
  return createHash('sha256')
    .update(JSON.stringify([salt, folder, interpreter, program]))
    .digest('hex');
}
