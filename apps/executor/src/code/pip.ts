import { spawn } from 'node:child_process';
import process from 'node:process';
import { type Clock, redactUrls } from '@das/kernel';
import { createLibraryEnvironment } from '@das/sandbox';

/** The package sources that the configuration of the node defines. */
export interface PackageSources {
  /** A folder of wheels. */
  readonly findLinks: string | undefined;
  /** The URL of a package index. */
  readonly indexUrl: string | undefined;
}

/** Maximum run time of pip (ms). It is long, because some packages have several gigabytes. pip itself detects a silent server. */
const pipMs = 3_600_000;
/** Maximum length of pip's message (characters). Only the end of a longer message is kept, because the end contains the reason. */
const messageCharsMax = 1_500;

/**
 * Installs wheels into a folder, only from the configured sources. pip builds no packages, so no code of a package runs.
 * Resolves with the message of pip if the installation fails, otherwise with undefined.
 */
export function installPackages(
  python: string,
  { file, target, home }: { readonly file: string; readonly target: string; readonly home: string },
  { findLinks, indexUrl }: PackageSources,
  clock: Clock,
): Promise<string | undefined> {
  const quiet = ['--quiet', '--no-input', '--disable-pip-version-check', '--no-cache-dir', '--progress-bar', 'off'];
  const from = [
    ...(indexUrl === undefined ? ['--no-index'] : []),
    ...(findLinks === undefined ? [] : ['--find-links', findLinks]),
  ];
  const args = ['-m', 'pip', 'install', ...quiet, '--only-binary', ':all:', '--target', target, ...from, '-r', file];
  return new Promise((resolve) => {
    const child = spawn(python, ['-I', ...args], {
      cwd: home,
      // Pass the URL of the index as an environment variable, because it may contain a password, and other users can see the arguments of a
      // process. pip gets no settings of this process.
      env: { ...createEnvironment(home), ...(indexUrl !== undefined && { PIP_INDEX_URL: indexUrl }) },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
    });
    let output = '';
    child.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => (output = `${output}${text}`.slice(-messageCharsMax * 4)));
    const finish = (failure: string | undefined): void => {
      cancel();
      resolve(failure === undefined ? undefined : cleanMessage(failure, indexUrl));
    };
    const cancel = clock.callAfter(pipMs, () => {
      if (child.pid !== undefined) killGroup(child.pid);
      finish(`pip was stopped after ${pipMs / 1_000} s`);
    });
    child.once('error', ({ message }) => finish(message));
    child.once('close', (code) => finish(code === 0 ? undefined : output || `pip exited with code ${code ?? 'none'}`));
  });
}

const createEnvironment = (home: string): Record<string, string> => ({
  PATH: '/usr/local/bin:/usr/bin:/bin',
  ...createLibraryEnvironment(),
  HOME: home,
  TMPDIR: home,
  LANG: 'C.UTF-8',
  PIP_CONFIG_FILE: '/dev/null',
  PIP_ROOT_USER_ACTION: 'ignore',
});

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process has already exited, so there is nothing to kill.
  }
}

/**
 * Removes secrets from the message, and keeps only its last part. Some indexes have a token in their path. pip also prints paths without
 * their host, so each long word of the path is hidden wherever it occurs.
 */
function cleanMessage(output: string, indexUrl: string | undefined): string {
  const { pathname = '', search = '' } = indexUrl === undefined ? {} : new URL(indexUrl);
  const words: string[] = `${pathname}${search}`.match(/[\w-]{8,}/g) ?? [];
  const shown = redactUrls(output).replaceAll(/[\w-]{8,}/g, (word) => (words.includes(word) ? '…' : word));
  return shown.trim().slice(-messageCharsMax);
}
