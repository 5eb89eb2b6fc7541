import { PassThrough, type Readable, pipeline } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type Clock, redactUrls } from '@das/kernel';
import {
  type Command,
  type LaunchContext,
  type LaunchedProcess,
  NotStartedError,
  type ToolSandbox,
  createScriptEnvironment,
  runTool,
} from '@das/sandbox';
import { unpackPackages } from './unpack-packages.js';

/** The package sources that the configuration of the node defines. */
interface PackageSources {
  /** A folder of wheels. */
  readonly findLinks: string | undefined;
  /** The URL of a package index. */
  readonly indexUrl: string | undefined;
}

export interface PipOptions {
  /** The interpreter for which the packages are installed. Interpreters of different versions need different wheels. */
  readonly python: { readonly path: string; readonly version: string };
  readonly sources: PackageSources;
  /** The authorities that the certificate of an index may have (PEM). In its sandbox, pip would not find the certificates of the node. */
  readonly certificates: readonly string[];
  readonly sandbox: ToolSandbox;
  readonly clock: Clock;
}

/** Maximum size of one set of packages (bytes). */
const packagesBytesMax = 1024 * 1024 * 1024;
/** Maximum run time of pip (ms). It is long, because some packages have several gigabytes. pip itself detects a silent server. */
const pipMs = 3_600_000;
/** Maximum length of pip's message (characters). Only the end of a longer message is kept, because the end contains the reason. */
const messageCharsMax = 1_500;

/** Runs in the sandbox. Its files arrive on the channel, and the packages leave as an archive, so pip needs no folder of the node. */
const installer = `
import json, os, subprocess, sys, tarfile
with open(3, 'rb') as channel:
    for name, text in json.load(channel).items():
        with open(name, 'wb') as file:
            file.write(text.encode())
os.environ['PIP_CERT'] = os.path.abspath('authorities.pem')
os.mkdir('installed')
pip = [sys.executable, '-I', '-m', 'pip', 'install', '--target', 'installed', '-r', 'requirements.txt']
code = subprocess.call(pip + sys.argv[1:], stdout=subprocess.DEVNULL)
if code != 0:
    sys.exit(code)
with tarfile.open(fileobj=sys.stdout.buffer, mode='w|', format=tarfile.GNU_FORMAT) as archive:
    archive.add('installed', '.')
`;

/**
 * Installs wheels into the new folder `target`. pip runs in a sandbox that shows only the system and the package sources. It has the network
 * only for an index. Resolves with the reason if the packages cannot be installed, otherwise with undefined.
 * @throws NotStartedError if pip did not start or was killed; file system errors.
 */
export async function installPackages(
  requirements: string,
  target: string,
  options: PipOptions,
): Promise<string | undefined> {
  const { indexUrl } = options.sources;
  const files = { 'requirements.txt': requirements, 'authorities.pem': options.certificates.join('\n') };
  const failure = await runTool(options.sandbox, {
    network: indexUrl !== undefined && !isLocal(indexUrl),
    createCommand: (place) => createCommand(options, place),
    use(process) {
      // If the process exits before it has read the text, its exit code reports that.
      process.channel.on('error', () => undefined).end(JSON.stringify(files));
      return receivePackages(process, target, options.clock);
    },
  });
  return failure === undefined ? undefined : cleanMessage(failure, indexUrl);
}

const isLocal = (url: string | undefined): url is `file:${string}` => url?.startsWith('file:') === true;

function createCommand({ python, sources: { findLinks, indexUrl } }: PipOptions, place: LaunchContext): Command {
  const quiet = ['--quiet', '--no-input', '--disable-pip-version-check', '--no-cache-dir', '--progress-bar', 'off'];
  const from = findLinks === undefined ? [] : ['--find-links', findLinks];
  return {
    file: python.path,
    args: ['-I', '-c', installer, ...quiet, '--only-binary', ':all:', ...from],
    env: {
      ...createScriptEnvironment(python.path, place),
      PIP_CONFIG_FILE: '/dev/null',
      // The URL may contain a password, and other users can see the arguments of a process.
      ...(indexUrl === undefined ? { PIP_NO_INDEX: '1' } : { PIP_INDEX_URL: indexUrl }),
    },
    mounts: [findLinks ?? [], isLocal(indexUrl) ? fileURLToPath(indexUrl) : []].flat(),
  };
}

async function receivePackages(process: LaunchedProcess, target: string, clock: Clock): Promise<string | undefined> {
  let isLate = false;
  const cancel = clock.callAfter(pipMs, () => {
    isLate = true;
    process.signal('SIGKILL');
  });
  // Node.js discards the output of an exited child process if nothing reads it yet.
  const archive = pipeline(process.stdout, new PassThrough(), () => undefined);
  const [{ code }, output, refusal] = await Promise.all([
    process.exited,
    readEnd(process.stderr),
    unpackPackages(archive, target, packagesBytesMax),
  ]).finally(cancel);
  if (isLate) return `pip was stopped after ${pipMs / 1_000} s`;
  // The node may be stopping, which is no fault of the job.
  if (code === null) throw new NotStartedError('pip was killed');
  return code === 0 ? refusal : output || `pip exited with code ${code}`;
}

async function readEnd(stream: Readable): Promise<string> {
  let end = '';
  for await (const text of stream.setEncoding('utf8')) end = (end + String(text)).slice(-messageCharsMax * 4);
  return end;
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
