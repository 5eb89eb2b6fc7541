import { constants, readFileSync, readSync } from 'node:fs';
import { resolve } from 'node:path';
import type { CopySettings } from '@das/contracts';
import { getUserFolder } from '@das/platform/basics';
import { selectAccounts } from '../core/copies/accounts.js';
import type { Proof } from '../core/proof.js';
import { divideVariables, findLocalName } from '../core/variables.js';
import { tryRead } from '../machine/read-stamps.js';
import { readUser } from '../machine/read-user.js';
import { resolveLinks } from '../machine/resolve-links.js';
import { withWalker } from './walker.js';

/** Only this much of a script is searched for names (bytes). */
const scriptBytesMax = 4 * 1024 * 1024;

/** The parts of a proof that a copy gets, and the parts that it lacks. */
export interface JobDescription {
  readonly settings: CopySettings;
  /** The names of the withheld variables that look secret. */
  readonly secretVariables: readonly string[];
  /** The reason why the job needs this machine: a withheld variable that it names, or `localhost`. */
  readonly localName: string | undefined;
}

/** Describes a job for the nodes that run it on a copy. @throws file system errors. */
export function describeJob(proof: Proof): JobDescription {
  const { folder, codeFolder, interpreter, modulePath, umask, limits, grants, code, params, resumable } = proof;
  const user = readUser();
  const variables = divideVariables(proof.variables, grants.variables);
  const readAccounts = (name: string): string => tryRead(() => readFileSync(`/etc/${name}`, 'utf8')) ?? '';
  const settings: CopySettings = {
    folder: resolve(folder),
    home: getUserFolder(proof.variables),
    codeFolder: codeFolder && resolve(codeFolder),
    interpreter,
    modulePath: modulePath && [...modulePath],
    uid: user.uid,
    gid: user.gid,
    umask,
    limits: Object.fromEntries(Object.entries(limits).map(([name, [soft, hard]]) => [name, [soft, hard]])),
    accounts: selectAccounts({ passwd: readAccounts('passwd'), group: readAccounts('group') }, user),
    variables: variables.sent,
    secrets: [...grants.variables],
  };
  const texts = [resumable?.shellText, ...(code.command?.words ?? []), JSON.stringify(params), readScript(proof)];
  return { settings, secretVariables: variables.secret, localName: findLocalName(texts.join('\n'), variables) };
}

/** Returns no text for a compiled program, because its libraries contain many names that it never uses. */
function readScript({ codeFolder, code }: Proof): string {
  if (codeFolder === undefined) return '';
  const [path, buffer] = [resolveLinks(resolve(codeFolder, code.filename)), Buffer.allocUnsafe(scriptBytesMax)];
  const bytes = tryRead(() =>
    withWalker((walker) => walker.open(path, constants.O_RDONLY, (file) => readSync(file, buffer))),
  );
  const text = buffer.toString('utf8', 0, bytes ?? 0);
  return text.includes('\0') ? '' : text;
}
