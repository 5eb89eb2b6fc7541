// Builds a small project with `tsc`, and runs it with `node`. Its results are the reference for `das run`.
import { existsSync, mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import process from 'node:process';
import { startProcess } from '../support/command-line.js';
import { repository, writeFiles } from '../support/harness.js';

export interface Project {
  /** An object stands for its JSON. */
  readonly files: Readonly<Record<string, string | object>>;
  /** The script, which exports `map`. @default src/job.ts */
  readonly entry?: string;
  /** Symbolic links, each with its target. */
  readonly links?: Readonly<Record<string, string>>;
  /** Packages of this repository that the project has installed. */
  readonly packages?: readonly string[];
  /** The configuration of the build, whose output folder must be `dist`. @default tsconfig.json, if it exists */
  readonly config?: string;
  /** The project has the defaults of TypeScript 5. */
  readonly isOld?: boolean;
  /** For each alias of `paths`: the path in `dist` that `nest build` would write in its place. */
  readonly aliases?: Readonly<Record<string, string>>;
}

export type Projects = Readonly<Record<string, Project>>;

/** Returns a tsconfig.json for the folder `src`. */
export const createConfig = (options: object): object => ({
  compilerOptions: { target: 'es2022', rootDir: '.', outDir: 'dist', types: ['node'], skipLibCheck: true, ...options },
  include: ['src'],
});

const getEntry = ({ entry = 'src/job.ts' }: Project): string => entry;

/** Returns the arguments with which `das` runs the project in its folder. */
export const listRunWords = (project: Project): string[] => ['run', getEntry(project), '--range', '0:2'];

export async function writeProject(folder: string, project: Project): Promise<void> {
  const toText = (content: string | object) => (typeof content === 'string' ? content : JSON.stringify(content));
  const files = Object.entries(project.files).map(([path, content]) => [path, toText(content)] as const);
  await writeFiles(folder, Object.fromEntries(files));
  const packages = ['@types/node', ...(project.packages ?? [])].map((name) => `node_modules/${name}`);
  const links = packages.map((path) => [path, join(repository, path)] as const);
  for (const [path, target] of [...links, ...Object.entries(project.links ?? {})]) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    symlinkSync(target, join(folder, path));
  }
}

async function run(words: readonly string[], folder: string): Promise<string> {
  const { code, stdout, stderr } = await startProcess(words, folder, { PATH: process.env['PATH'] }).ended;
  if (code !== 0) throw new Error(`the reference has failed: ${words.join(' ')}\n${stdout}${stderr}`);
  return stdout;
}

/** Builds a project, and returns the path of its built script. The build also checks the types. */
export async function buildProject(folder: string, project: Project): Promise<string> {
  const { config = 'tsconfig.json', isOld, aliases = {} } = project;
  if (!existsSync(join(folder, config))) return getEntry(project);
  const oldDefaults = isOld ? ['--esModuleInterop', 'false', '--ignoreDeprecations', '6.0'] : [];
  const compiler = join(repository, 'node_modules/@typescript', isOld ? 'old' : 'native', 'bin/tsc');
  await run([process.execPath, compiler, '-p', config, ...oldDefaults], folder);
  replaceAliases(join(folder, 'dist'), aliases);
  return join('dist', getEntry(project).replace(/tsx?$/, 'js'));
}

function replaceAliases(dist: string, aliases: Readonly<Record<string, string>>): void {
  const names = readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js'));
  for (const path of names.map((name) => join(dist, name))) {
    let text = readFileSync(path, 'utf8');
    for (const [alias, target] of Object.entries(aliases))
      for (const quote of ['"', "'"])
        text = text.replaceAll(quote + alias, `${quote}./${relative(dirname(path), join(dist, target))}`);
    writeFileSync(path, text);
  }
}

/** Returns what a serial loop prints for the same items as {@link listRunWords}. */
export const runSerially = (folder: string, script: string, node = process.execPath): Promise<string> =>
  run([node, join(__dirname, 'serial-loop.mjs'), script], folder);
