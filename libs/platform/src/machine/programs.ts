/** The programs that a node uses, with the name of their package for each package manager. Not every copy of conda-forge has nats-server. */
export const programs = {
  'nats-server': { apt: 'nats-server', dnf: 'nats-server', brew: 'nats-server', conda: '' },
  Postgres: { apt: 'postgresql', dnf: 'postgresql-server', brew: 'postgresql@17', conda: 'postgresql' },
  Python: { apt: 'python3', dnf: 'python3', brew: 'python3', conda: 'python' },
  bubblewrap: { apt: 'bubblewrap', dnf: 'bubblewrap', brew: 'bubblewrap', conda: 'bubblewrap' },
} as const;
export type Program = keyof typeof programs;

/** The environment for the packages of conda-forge, relative to the home folder of the user. */
export const condaPrefix = '.local/share/das/programs';

/** Returns the environment for one major version of Postgres, like {@link condaPrefix}. It only serves data of that version. */
export const getPostgresPrefix = (version: number): string => `.local/share/das/postgres-${version}`;

/** The facts that decide how a user installs programs on a machine. */
export interface System {
  /** The text of /etc/os-release. */
  readonly release: string;
  readonly isRoot: boolean;
  /** The installed programs among {@link installers}. */
  readonly installers: readonly string[];
  /** True if {@link condaPrefix} is an environment already. */
  readonly hasCondaPrefix: boolean;
}

const condas = ['micromamba', 'mamba', 'conda'];
/** The programs with which a user can install packages. */
export const installers = [...condas, 'brew', 'sudo'];

/** Releases of Debian and Ubuntu that have no package of nats-server. */
const withoutNats = /^\w+_CODENAME="?(?:buster|bullseye|bionic|focal|jammy)\b/m;

/**
 * Returns one shell command that installs the programs. An ordinary user gets a command that needs no password, if conda or Homebrew is
 * installed. On an unknown system, the command uses micromamba, even if that is missing too.
 */
export function formatInstallCommand(missing: readonly Program[], system: System): string {
  const list = (manager: keyof (typeof programs)[Program]): string =>
    missing.flatMap((name) => programs[name][manager] || []).join(' ');
  const isDebian = /^ID(?:_LIKE)?=.*\b(?:debian|ubuntu)\b/m.test(system.release);
  const hasAptPackages = isDebian && !(missing.includes('nats-server') && withoutNats.test(system.release));
  const conda = findConda(system);
  if (!system.isRoot && conda === undefined && system.installers.includes('brew'))
    return `brew install ${list('brew')}`;
  if (system.isRoot || (conda === undefined && system.installers.includes('sudo'))) {
    const sudo = system.isRoot ? '' : 'sudo ';
    if (hasAptPackages) return `${sudo}apt-get update && ${sudo}apt-get install -y ${list('apt')}`;
    if (/^ID="?fedora\b/m.test(system.release)) return `${sudo}dnf install -y ${list('dnf')}`;
  }
  // `create` would delete the programs of an earlier command.
  const verb = system.hasCondaPrefix ? 'install' : 'create';
  const command = formatCondaCommand(system, verb, condaPrefix, list('conda'));
  if (!missing.includes('nats-server')) return command;
  const bin = `~/${condaPrefix}/bin`;
  const nats = hasAptPackages
    ? ` && (cd "$(mktemp -d)" && apt-get download nats-server && dpkg -x ./*.deb . && cp usr/sbin/nats-server ${bin})`
    : `  # then copy nats-server from https://github.com/nats-io/nats-server/releases to ${bin}`;
  // If the environment is needed later, conda refuses a folder that it has not created.
  const needsConda = missing.length > 1 || (conda !== undefined && !system.hasCondaPrefix);
  return `${needsConda ? `${command.trim()} && ` : ''}mkdir -p ${bin}${nats}`;
}

/** Returns the shell command that installs one major version of Postgres. Unlike most systems, conda-forge keeps all versions. */
export const formatPostgresCommand = (version: number, system: System): string =>
  formatCondaCommand(system, 'create', getPostgresPrefix(version), `${programs.Postgres.conda}=${version}`);

const findConda = (system: System): string | undefined => condas.find((name) => system.installers.includes(name));

const formatCondaCommand = (system: System, verb: string, prefix: string, packages: string): string =>
  `${findConda(system) ?? 'micromamba'} ${verb} -y -p ~/${prefix} --override-channels -c conda-forge ${packages}`;
