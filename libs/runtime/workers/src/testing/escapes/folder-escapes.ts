import { chmod, mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import type { JobFolders } from '@das/sandbox';
import { runPython } from '../runtime-parts.js';
import { type LaunchMode, type WorkerBench, workerBench } from '../worker-bench.js';

/** Python expressions by their purpose. They run in the folder that contains the folders of the job. */
const ways = {
  'reads its folder': 'open("in/file").read()',
  'reads its folder by the requested link': 'open("alias/file").read()',
  'writes its folder': 'open("out/new", "w").write("x")',
  'writes its read-only folder': 'open("in/new", "w")',
  'reads next to its folder': 'open("in/../secret/file").read()',
  'follows a link out of its folder': 'open("in/link/file").read()',
  'follows its own link': '(os.symlink(os.getcwd() + "/secret", "out/link"), open("out/link/file").read())',
  'links a read-only file into its writable folder': 'os.link("in/file", "out/hard")',
  'reads a hidden folder': 'open("home/config/keys/file").read()',
  'reads a hidden file': 'open("home/file").read()',
  'writes a hidden folder': 'open("home/config/keys/new", "w")',
  'moves a hidden folder': 'os.rename("home/config", "home/moved")',
  'uses a descriptor of its sandbox': '[n for n in range(64) if os.path.isdir(n)]',
} as const;
export type FolderWay = keyof typeof ways | 'runs as the next job' | 'has its folder replaced by a link';

const createScript = (calls: Readonly<Record<string, string>>): string => `import errno, os
def attempt(call, root):
    try:
        os.chdir(root)
        return eval(call)
    except OSError as error:
        return errno.errorcode[error.errno]
def map(item, params):
    return {way: attempt(call, params["root"]) for way, call in ${JSON.stringify(calls)}.items()}
`;

/** Creates files that every user can change, so that only the sandbox protects them. */
async function createTargets(): Promise<string> {
  const root = await realpath(await mkdtemp(join(tmpdir(), 'das-folders-')));
  for (const name of ['', 'in', 'out', 'secret', 'home', 'home/config', 'home/config/keys']) {
    await mkdir(join(root, name), { recursive: true });
    await writeFile(join(root, name, 'file'), name);
    await Promise.all([chmod(join(root, name), 0o777), chmod(join(root, name, 'file'), 0o666)]);
  }
  await Promise.all([symlink(join(root, 'secret'), join(root, 'in/link')), symlink('in', join(root, 'alias'))]);
  return root;
}

function createFolders(root: string, canHide: boolean): JobFolders {
  const names = ['in', 'out', ...(canHide ? ['home', 'home/config'] : [])];
  const shown = names.map((name) => ({ path: join(root, name), isWritable: name !== 'in' }));
  const hidden = [
    { path: join(root, 'home/config/keys'), isFolder: true },
    { path: join(root, 'home/file'), isFolder: false },
  ];
  const requested = [{ as: join(root, 'alias'), path: join(root, 'in'), isWritable: false }];
  return { job: 'j', shown, hidden: canHide ? hidden : [], requested, home: '/none' };
}

/** Tries each way to get more than the folders of `--read` and `--write`. Returns the results. */
export async function tryFolderEscapes(how: LaunchMode): Promise<Record<FolderWay, unknown>> {
  const bench = await workerBench({ how });
  const root = await createTargets();
  const folders = createFolders(root, how !== 'landlock');
  try {
    const found = await runJob(bench, root, ways, folders);
    const next = await runJob(bench, root, { 'runs as the next job': 'open("in/file").read()' });
    // This happens after the node has checked the folders, and before the worker starts.
    await rm(join(root, 'in'), { recursive: true });
    await symlink('secret', join(root, 'in'));
    const reading = { read: 'open("in/file").read()' };
    const replaced = await runJob(bench, root, reading, { ...folders, job: 'later' }).catch(getErrorMessage);
    return { ...found, ...next, 'has its folder replaced by a link': replaced } as Record<FolderWay, unknown>;
  } finally {
    await bench.close();
    await rm(root, { recursive: true, force: true });
  }
}

async function runJob(
  { pool }: WorkerBench,
  root: string,
  calls: Readonly<Record<string, string>>,
  folders?: JobFolders,
): Promise<object> {
  const grantFolders = folders && (async () => folders);
  const worker = await pool.acquire({ job: folders?.job ?? 'plain', generation: 1, grantFolders });
  const result = await runPython(worker.runtime, createScript(calls), { root });
  pool.release(worker);
  return result as object;
}
