import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { type Ended, startProcess } from '../support/command-line.js';
import { repository } from '../support/harness.js';

const script = join(repository, 'tools/docker/local-docker.sh');
/** The build installs and compiles the whole project (ms). */
const buildMsMax = 1_800_000;

/** The image names its commit. With fixed dates, the same files give the same commit, so a kept engine builds nothing again. */
const commitAll = `cd "$0"; export GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000'
  git init --quiet --initial-branch main; git config user.name test; git config user.email test@example.com
  git add --all; git commit --quiet --message 'the working tree'`;

/** The stand-in for Jaeger has no OTLP receiver. */
const zipkin = {
  OTEL_TRACES_EXPORTER: 'zipkin',
  OTEL_EXPORTER_ZIPKIN_ENDPOINT: 'http://jaeger:9411/api/v2/spans',
};

/** A Docker engine for the tests of one file. It has the images of this working tree, and a network without a way out. */
export class DockerEngine {
  readonly #folder = createTestFolder();
  /** A folder that is kept between runs saves the download of all packages. Only one run can use it at a time. */
  readonly #engineFolder = process.env['DAS_TEST_DOCKER_FOLDER'] ?? join(this.#folder, 'engine');
  /** The home of the user who runs the commands. */
  readonly home = this.#folder;
  /** A repository whose last commit is the working tree, in which all commands run. */
  readonly clone = join(this.#folder, 'clone');
  readonly #env = { PATH: process.env['PATH'], HOME: this.#folder, DAS_TEST_RUN: process.env['DAS_TEST_RUN'] };
  #server: { child: ChildProcess; exited: Promise<unknown> } | undefined;

  /**
   * `contexts` are further folders with a Dockerfile, and `parent` is a commit that the clone gets before the working tree. A test can
   * build both, because their steps are then in the cache.
   */
  constructor(private readonly more: { readonly contexts?: readonly string[]; readonly parent?: string } = {}) {
    needs('mount', 'docker', 'compose', 'iptables', 'iproute', 'stand-in-images', 'git', 'curl');
    beforeAll(() => this.#start(), buildMsMax);
    afterAll(async () => {
      this.#server?.child.stdin?.end();
      await this.#server?.exited;
    });
  }

  /** Runs lines of bash where the engine and its published ports can be reached. Bash stops at the first line that fails. */
  shell(lines: string, env: NodeJS.ProcessEnv = {}): Promise<Ended> {
    const words = [script, 'enter', this.#engineFolder, 'bash', '-ec', lines];
    return startProcess(words, this.clone, { ...this.#env, ...zipkin, COMPOSE_PROGRESS: 'quiet', ...env }).ended;
  }

  /** Like {@link shell}, but resolves with the standard output. @throws Error if a line fails. */
  async run(lines: string, env?: NodeJS.ProcessEnv): Promise<string> {
    return readOutput(lines, await this.shell(lines, env));
  }

  async #start(): Promise<void> {
    mkdirSync(this.clone);
    if (this.more.parent !== undefined) await this.#build(`git archive ${this.more.parent}`);
    await this.#build('git ls-files -z --cached --others --exclude-standard | tar -c --null -T - --ignore-failed-read');
    const child = spawn(script, ['serve', this.#engineFolder], { env: this.#env, stdio: ['pipe', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    this.#server = { child, exited };
    const isReady = await Promise.race([once(child.stdout, 'data').then(() => true), exited.then(() => false)]);
    if (!isReady) throw new Error('the Docker engine did not start');
  }

  /** Commits the files of the archive that a command prints, and builds their images. */
  async #build(archive: string): Promise<void> {
    for (const words of [
      ['find', this.clone, '-mindepth', '1', '-maxdepth', '1', '!', '-name', '.git', '-exec', 'rm', '-r', '{}', '+'],
      ['sh', '-c', `${archive} | tar -x -C "$0"`, this.clone],
      ['sh', '-ec', commitAll, this.clone],
      [
        script,
        'build',
        this.#engineFolder,
        process.env['DAS_TEST_STAND_INS']!,
        this.clone,
        ...(this.more.contexts ?? []),
      ],
    ])
      readOutput(words.join(' '), await startProcess(words, repository, this.#env).ended);
  }
}

function readOutput(command: string, { code, stdout, stderr }: Ended): string {
  if (code !== 0) throw new Error(`${command}\nexited with ${code}:\n${stdout.slice(-5_000)}${stderr.slice(-5_000)}`);
  return stdout.trim();
}
