import { type MountObstacle, Obstacle } from './obstacles.js';
import type { Target } from './targets.js';

/** The programs that a node needs, apart from `das`. */
export const runtimes = { node: 'Node.js', python: 'Python' } as const;
export type Runtime = keyof typeof runtimes;

/** The official builds of Node.js and those from conda-forge need glibc 2.28. */
const glibcMinorMin = 28;

/** The steps that prepare a host. */
export interface Preparation {
  readonly uploads: readonly Runtime[];
  readonly mountObstacle: MountObstacle | undefined;
  /** A guess, which only changes a note. */
  readonly mayLackMount: boolean;
}

/**
 * Plans the uploads from the first reply of scripts/boot.sh, such as `x86_64 -,node,sbatch glibc 2.36`.
 * `ownArchitecture` is the output of `uname -m` on this machine.
 * @throws Obstacle if the host cannot run a node, or must not.
 */
export function planPreparation(hello: string, { login, slots }: Target, ownArchitecture: string): Preparation {
  const [architecture, found = '', , glibc = ''] = hello.split(' ');
  const has = found.split(',');
  if (has.includes('sbatch') && slots === undefined)
    throw new Obstacle(
      'unfit',
      'it has sbatch, so it may be a login node that others share',
      `install das there, and run \`das alloc add\` to get nodes from Slurm; to run items on the host itself, give its slots: 2/${login}`,
    );
  const uploads = (['node', 'python'] as const).filter((runtime) => !has.includes(runtime));
  const refuse = (reason: string): Obstacle =>
    new Obstacle(
      'unfit',
      `it lacks a recent ${uploads.map((runtime) => runtimes[runtime]).join(' and ')}, and ${reason}`,
      "install Node.js 26 and Python 3.9 or newer in a FOLDER there, and set DAS_SSH_SETUP='PATH=FOLDER/bin:$PATH'",
    );
  const difference = `its processor is ${architecture}, but this machine has ${ownArchitecture}`;
  const isAlike = architecture === ownArchitecture;
  if (uploads.length > 0 && !isAlike) throw refuse(difference);
  if (uploads.length > 0 && !(Number(/^2\.(\d+)/.exec(glibc)?.[1]) >= glibcMinorMin))
    throw refuse(`an upload needs glibc 2.${glibcMinorMin}, but it has ${glibc || 'another C library'}`);
  const mayLackMount = !isAlike || has.includes('nomount');
  return { uploads, mayLackMount, mountObstacle: isAlike ? undefined : { reason: difference } };
}
