// The programs and abilities that tests need: how to find each one, and where to get it. As a program, this file prints those that are
// missing. Nx uses that output as an input, so it repeats a test that was skipped as soon as its program is installed.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = join(import.meta.dirname, '../..');
const isRoot = process.getuid?.() === 0;
/** The workers and servers of root run as other users, who may have no access to the clone. */
const chooseFolder = (name) => (isRoot ? `/opt/das-test-${name}` : join(root, '.ci', name));
const condaFolder = chooseFolder('programs');
const prometheusFolder = chooseFolder('prometheus');
/** The oldest Python that sdk/python/pyproject.toml declares. */
const oldestVersion = '3.9';
/** The newest Python that it declares. */
const newestVersion = '3.15';
// A folder has the version as its name, so none gets outdated.
const [oldest, python314, newest] = [oldestVersion, '3.14', newestVersion].map((version) =>
  join(chooseFolder('pythons'), version),
);
/** Older than the Postgres of Debian 12 and Ubuntu 24.04, so a home can be converted between the two. */
const otherPostgresVersion = '14';
const otherPostgres = join(chooseFolder('postgres'), otherPostgresVersion);
/** The newest Postgres that DAS Node refuses. */
const tooOldPostgres = join(chooseFolder('postgres'), '13');
/** The earlier versions of DAS Node whose homes and backups this one reads. */
const oldReleases = JSON.parse(readFileSync(join(root, 'tools/test/old-releases.json'), 'utf8'));

const pins =
  JSON.parse(readFileSync(join(root, 'libs/launcher/binary-installer/lock.json'), 'utf8'))[process.arch] ?? {};
/** The needs that `das` can download, each with its name in the lock file and a file that the system would have. */
export const downloads = {
  nats: ['nats-server', '/usr/sbin/nats-server'],
  postgres: ['postgres-17', '/usr/lib/postgresql'],
  bubblewrap: ['bubblewrap', '/usr/bin/bwrap'],
  python: ['python', '/usr/bin/python3'],
};
export const installFolder = isRoot ? '/opt/das-programs' : join(homedir(), '.local/share/das/programs');
/** Many tests have their own HOME, so they find the downloads through PATH. */
const downloadFolders = Object.values(downloads).flatMap(([name, path]) =>
  name in pins && !existsSync(path) ? [join(installFolder, pins[name].id, 'bin')] : [],
);

/** A shim of pyenv starts five times as slowly as the Python of the system, and lacks the packages that the runner installs. */
const isSlowShim = (folder) => folder.endsWith('pyenv/shims') && existsSync('/usr/bin/python3');
const userFolders = (process.env.PATH ?? '').split(delimiter).filter((folder) => !isSlowShim(folder));

/**
 * The variables through which the tests find the installed programs. Other versions of Python and NATS are not on PATH, so that the other
 * tests keep those of the system.
 */
export const programEnv = {
  PATH: [...new Set([...userFolders, join(condaFolder, 'bin'), prometheusFolder, ...downloadFolders])].join(delimiter),
  DAS_SERVER_BIN: process.env.DAS_SERVER_BIN ?? join(chooseFolder('servers'), 'bin'),
  DAS_TEST_OTHER_PG_BIN: process.env.DAS_TEST_OTHER_PG_BIN ?? join(otherPostgres, 'bin'),
  DAS_TEST_TOO_OLD_PG_BIN: join(tooOldPostgres, 'bin'),
  DAS_TEST_DOWNLOADS: chooseFolder('downloads'),
  DAS_TEST_BARE_DEBIAN: chooseFolder('bare-debian'),
  DAS_TEST_SYSTEMS: chooseFolder('systems'),
  DAS_TEST_STAND_INS: chooseFolder('stand-ins-2'),
  DAS_TEST_NEST_PROJECT: chooseFolder('nest-project-2'),
  DAS_TEST_PRISMA_PROJECT: chooseFolder('prisma-project'),
  DAS_TEST_BUNDLER_PROJECTS: chooseFolder('bundler-projects'),
  // The version follows this prefix.
  DAS_TEST_RELEASES: chooseFolder('release-'),
  DAS_TEST_SURVEY_BIN: join(chooseFolder('survey'), 'bin'),
  DAS_TEST_CONDA: chooseFolder('conda'),
  DAS_TEST_CONDA_ENVIRONMENT: join(chooseFolder('conda-envs'), 'ml'),
  DAS_TEST_OPENTELEMETRY: chooseFolder('opentelemetry'),
  DAS_TEST_PYTHON_OLDEST: process.env.DAS_TEST_PYTHON_OLDEST ?? join(oldest, 'bin/python'),
  DAS_TEST_PYTHON_3_14: join(python314, 'bin/python'),
  DAS_TEST_PYTHON_NEWEST: process.env.DAS_TEST_PYTHON_NEWEST ?? join(newest, 'bin/python'),
};

const folders = [...programEnv.PATH.split(delimiter), '/usr/local/sbin', '/usr/sbin', join(installFolder, 'bin')];
const hasProgram = (name) => folders.some((folder) => existsSync(join(folder, name)));
const hasPostgres = () => Boolean(process.env.DAS_PG_BIN) || hasProgram('initdb') || existsSync('/usr/lib/postgresql');
const toModules = (...names) => names.map((name) => `/usr/lib/python3/dist-packages/${name}`);
const fromConda = (packages, prefix = condaFolder) => ({ prefix, packages });

function toOldRelease({ version, commit }) {
  const folder = programEnv.DAS_TEST_RELEASES + version;
  return { paths: [folder], command: ['sh', join(root, 'tools/test/old-release.sh'), folder, commit] };
}

function toSystemImage(name, suite) {
  const folder = join(programEnv.DAS_TEST_SYSTEMS, name);
  const command = ['sh', join(root, 'tools/test/system-image.sh'), folder, suite];
  return { paths: [folder], apt: ['debootstrap', 'e2fsprogs'], command };
}

/** The programs that `das doctor --install` would download in a virtual machine, where unpacking is slow. */
export const systemPrograms = {
  folder: join(programEnv.DAS_TEST_SYSTEMS, 'programs'),
  pins: ['postgres-17', 'nats-server', 'bubblewrap'].flatMap((name) => pins[name] ?? []),
};

/** The programs that the mirror of the tests serves. */
const mirrored = [
  'node',
  'python',
  'bubblewrap',
  'nats-server',
  'postgres-17',
  `postgres-${otherPostgresVersion}`,
  'websocket-client',
];
export const mirroredArchives = mirrored.flatMap((name) => pins[name]?.archives ?? []);
const isMirrorFilled = () =>
  mirrored.every((name) => name in pins) &&
  mirroredArchives.every(({ sha256 }) => existsSync(join(programEnv.DAS_TEST_DOWNLOADS, sha256)));

/**
 * A need is met if all its `programs` and `paths` exist and `isMet` agrees. `apt`, `conda` and `command` install it. A need with `ability`
 * is a property of the machine, which nothing installs; the text names it for people. download.mjs provides the others.
 */
export const table = {
  nats: { programs: ['nats-server'], apt: ['nats-server'] },
  postgres: { isMet: hasPostgres, apt: ['postgresql'] },
  bubblewrap: { programs: ['bwrap'], apt: ['bubblewrap'] },
  'system-bubblewrap': { paths: ['/usr/bin/bwrap'], apt: ['bubblewrap'] },
  python: { programs: ['python3'], apt: ['python3'] },
  'system-python': { paths: ['/usr/bin/python3'], apt: ['python3'] },
  procps: { programs: ['ps', 'pgrep'], apt: ['procps'] },
  venv: { paths: ['/usr/share/doc/python3-venv'], apt: ['python3-venv'] },
  mosquitto: { programs: ['mosquitto', 'mosquitto_sub'], apt: ['mosquitto', 'mosquitto-clients'] },
  chromium: { programs: ['chromium'], apt: ['chromium'] },
  parallel: { paths: ['/usr/bin/env_parallel'], apt: ['parallel'] },
  rsync: { programs: ['rsync'], apt: ['rsync'] },
  docker: { programs: ['docker', 'dockerd'], apt: ['docker.io'] },
  compose: { programs: ['docker-compose'], conda: fromConda(['docker-compose']) },
  iptables: { programs: ['iptables'], apt: ['iptables'] },
  'stand-in-images': {
    paths: [programEnv.DAS_TEST_STAND_INS],
    apt: ['debootstrap'],
    command: ['sh', join(root, 'tools/docker/build-stand-ins.sh'), programEnv.DAS_TEST_STAND_INS],
  },
  serf: { programs: ['serf'], apt: ['serf'] },
  memberlist: {
    programs: ['go'],
    paths: ['/usr/share/gocode/src/github.com/hashicorp/memberlist'],
    apt: ['golang-go', 'golang-github-hashicorp-memberlist-dev'],
  },
  'go-nats': {
    programs: ['go'],
    paths: ['/usr/share/gocode/src/github.com/nats-io/nats.go'],
    apt: ['golang-go', 'golang-github-nats-io-go-nats-dev'],
  },
  apparmor: { programs: ['apparmor_parser'], apt: ['apparmor'] },
  nftables: { programs: ['nft'], apt: ['nftables'] },
  iproute: { programs: ['ip'], apt: ['iproute2'] },
  bindfs: { programs: ['bindfs'], apt: ['bindfs'] },
  ext4: { paths: ['/sbin/mkfs.ext4'], apt: ['e2fsprogs'] },
  ssh: { programs: ['ssh', 'ssh-agent', 'ssh-keyscan'], apt: ['openssh-client'] },
  wget: { programs: ['wget'], apt: ['wget'] },
  slurm: {
    programs: ['munged', 'sbatch', 'slurmctld', 'slurmd', 'ps'],
    apt: ['munge', 'slurm-client', 'slurmctld', 'slurmd', 'procps'],
  },
  zsh: { programs: ['zsh'], apt: ['zsh'] },
  tcsh: { programs: ['tcsh'], apt: ['tcsh'] },
  fish: { programs: ['fish'], apt: ['fish'] },
  systemd: { programs: ['systemd-analyze'], apt: ['systemd'] },
  imagemagick: { programs: ['convert', 'mogrify'], apt: ['imagemagick'] },
  java: { programs: ['javac'], apt: ['default-jdk-headless'] },
  gcc: { programs: ['gcc'], apt: ['gcc'] },
  r: { programs: ['Rscript'], apt: ['r-base-core'] },
  calc: { paths: ['/usr/lib/libreoffice/program/libsclo.so'], programs: ['soffice'], apt: ['libreoffice-calc-nogui'] },
  ffmpeg: { programs: ['ffmpeg'], apt: ['ffmpeg'] },
  fonts: { paths: ['/usr/share/fonts/truetype/dejavu'], apt: ['fonts-dejavu-core'] },
  tesseract: { programs: ['tesseract'], apt: ['tesseract-ocr'] },
  tmux: { programs: ['tmux'], apt: ['tmux'] },
  make: { programs: ['make'], apt: ['make'] },
  locales: { programs: ['localedef'], paths: ['/usr/share/i18n/locales/sv_SE'], apt: ['locales'] },
  genomics: { programs: ['minimap2', 'samtools'], apt: ['minimap2', 'samtools'] },
  snakemake: { programs: ['snakemake'], apt: ['snakemake'] },
  pip: { paths: toModules('pip'), apt: ['python3-pip'] },
  pillow: { paths: toModules('PIL'), apt: ['python3-pil'] },
  pandas: { paths: toModules('pandas'), apt: ['python3-pandas'] },
  'scikit-learn': { paths: toModules('numpy', 'sklearn'), apt: ['python3-numpy', 'python3-sklearn'] },
  cloudpickle: { paths: toModules('cloudpickle'), apt: ['python3-cloudpickle'] },
  pytest: { paths: toModules('pytest'), apt: ['python3-pytest'] },
  'python-grpc': { paths: toModules('grpc', 'grpc_tools'), apt: ['python3-grpcio', 'python3-grpc-tools'] },
  numpy: { paths: toModules('numpy'), apt: ['python3-numpy'] },
  matplotlib: { paths: toModules('matplotlib'), apt: ['python3-matplotlib'] },
  sympy: { paths: toModules('mpmath', 'sympy'), apt: ['python3-mpmath', 'python3-sympy'] },
  'websocket-client': { paths: toModules('websocket'), apt: ['python3-websocket'] },
  tqdm: { paths: toModules('tqdm'), apt: ['python3-tqdm'] },
  dask: { paths: toModules('dask'), apt: ['python3-dask'] },
  notebook: {
    paths: toModules('ipykernel', 'jupyter_client', 'nbclient'),
    apt: ['python3-ipykernel', 'python3-jupyter-client', 'python3-nbclient'],
  },
  'python-build': {
    paths: toModules('build', 'pip', 'setuptools', 'wheel'),
    apt: ['python3-build', 'python3-pip', 'python3-setuptools', 'python3-wheel'],
  },
  'python-oldest': {
    paths: [programEnv.DAS_TEST_PYTHON_OLDEST],
    conda: fromConda([`python=${oldestVersion}`, 'cloudpickle', 'pytest'], oldest),
  },
  'python-3-14': { paths: [programEnv.DAS_TEST_PYTHON_3_14], conda: fromConda(['python=3.14', 'pytest'], python314) },
  'python-newest': {
    paths: [programEnv.DAS_TEST_PYTHON_NEWEST],
    conda: fromConda([`python=${newestVersion}`, 'cloudpickle', 'joblib', 'numpy', 'pytest', 'tqdm'], newest),
  },
  'python-opentelemetry': {
    paths: [join(programEnv.DAS_TEST_OPENTELEMETRY, 'bin/python3')],
    conda: fromConda(
      ['opentelemetry-sdk', 'opentelemetry-exporter-otlp-proto-http'],
      programEnv.DAS_TEST_OPENTELEMETRY,
    ),
  },
  'postgres-other': {
    paths: [join(programEnv.DAS_TEST_OTHER_PG_BIN, 'initdb')],
    conda: fromConda([`postgresql=${otherPostgresVersion}`], otherPostgres),
  },
  'postgres-too-old': {
    paths: [join(tooOldPostgres, 'bin/initdb')],
    conda: fromConda(['postgresql=13'], tooOldPostgres),
  },
  conda: {
    paths: [join(programEnv.DAS_TEST_CONDA, 'bin/conda')],
    conda: fromConda(['conda'], programEnv.DAS_TEST_CONDA),
  },
  // Its Python differs from the one that `das` uploads to a host.
  'conda-environment': {
    paths: [join(programEnv.DAS_TEST_CONDA_ENVIRONMENT, 'bin/python')],
    conda: fromConda(['python=3.12', 'toolz'], programEnv.DAS_TEST_CONDA_ENVIRONMENT),
  },
  mypy: { programs: ['mypy'], conda: fromConda(['mypy']) },
  minio: { programs: ['minio'], conda: fromConda(['minio-server']) },
  jaeger: { programs: ['jaeger-all-in-one'], conda: fromConda(['jaeger-all-in-one']) },
  prometheus: {
    programs: ['prometheus', 'promtool'],
    command: ['sh', join(root, 'tools/test/unpack-prometheus.sh'), prometheusFolder],
  },
  grpcurl: { programs: ['grpcurl'], conda: fromConda(['grpcurl']) },
  actionlint: { programs: ['actionlint'], conda: fromConda(['actionlint']) },
  helm: { programs: ['helm'], conda: fromConda(['kubernetes-helm']) },
  kubernetes: {
    programs: ['kube-apiserver', 'etcd', 'kubectl'],
    conda: fromConda(['kubernetes-server', 'etcd', 'kubernetes-client']),
  },
  git: { programs: ['git'], apt: ['git'] },
  curl: { programs: ['curl'], apt: ['curl'] },
  pgbouncer: { programs: ['pgbouncer'], apt: ['pgbouncer'] },
  psql: { programs: ['psql'], apt: ['postgresql-client'] },
  sqlite: { programs: ['sqlite3'], apt: ['sqlite3'] },
  'cpython-tests': { paths: ['/usr/lib/python3.11/test/test_os.py'], apt: ['libpython3.11-testsuite'] },
  'stress-ng': { programs: ['stress-ng'], apt: ['stress-ng'] },
  // Debian's package would start a server on the machine of the tests.
  sshd: {
    paths: [join(programEnv.DAS_TEST_SURVEY_BIN, 'sshd')],
    conda: fromConda(['openssh'], chooseFolder('survey')),
  },
  // Only tools/survey.mjs installs these.
  jq: { programs: ['jq'], apt: ['jq'] },
  vim: { programs: ['vim.tiny'], apt: ['vim-tiny'] },
  npm: { paths: ['/usr/bin/npx'], apt: ['npm'] },
  go: { programs: ['go'], apt: ['golang-go'] },
  cargo: { paths: ['/usr/bin/cargo'], apt: ['cargo'] },
  ccache: { programs: ['ccache'], apt: ['ccache'] },
  ruby: { programs: ['ruby'], apt: ['ruby'] },
  php: { programs: ['php'], apt: ['php-cli'] },
  latex: { programs: ['pdflatex'], apt: ['texlive-latex-base'] },
  pandoc: { programs: ['pandoc'], apt: ['pandoc'] },
  libreoffice: { programs: ['soffice'], apt: ['libreoffice-writer-nogui'] },
  octave: { programs: ['octave-cli'], apt: ['octave'] },
  gnuplot: { programs: ['gnuplot'], apt: ['gnuplot-nox'] },
  uv: { paths: [join(programEnv.DAS_TEST_SURVEY_BIN, 'uv')], conda: fromConda(['uv'], chooseFolder('survey')) },
  pnpm: { paths: [join(programEnv.DAS_TEST_SURVEY_BIN, 'pnpm')], conda: fromConda(['pnpm'], chooseFolder('survey')) },
  black: { programs: ['black'], apt: ['black'] },
  'clang-format': { programs: ['clang-format'], apt: ['clang-format'] },
  sass: { programs: ['sassc'], apt: ['sassc'] },
  // Three server machines need newer programs than Debian 12 has.
  patroni: {
    paths: [join(programEnv.DAS_SERVER_BIN, 'patroni')],
    command: ['sh', join(root, 'tools/unpack-servers.sh'), chooseFolder('servers')],
  },
  'nest-project': {
    paths: [programEnv.DAS_TEST_NEST_PROJECT],
    command: ['sh', join(root, 'tools/test/nest-project.sh'), programEnv.DAS_TEST_NEST_PROJECT],
  },
  'prisma-project': {
    paths: [programEnv.DAS_TEST_PRISMA_PROJECT],
    command: ['sh', join(root, 'tools/test/prisma-project.sh'), programEnv.DAS_TEST_PRISMA_PROJECT],
  },
  'bundler-projects': {
    paths: [programEnv.DAS_TEST_BUNDLER_PROJECTS],
    command: ['sh', join(root, 'tools/test/bundler-projects.sh'), programEnv.DAS_TEST_BUNDLER_PROJECTS],
  },
  'oldest-release': toOldRelease(oldReleases[0]),
  'previous-release': toOldRelease(oldReleases.at(-1)),
  mirror: { isMet: isMirrorFilled },
  'bare-debian': {
    paths: [programEnv.DAS_TEST_BARE_DEBIAN],
    apt: ['debootstrap'],
    command: ['sh', join(root, 'tools/test/bare-debian.sh'), programEnv.DAS_TEST_BARE_DEBIAN],
  },
  qemu: { programs: ['qemu-system-x86_64', 'qemu-img'], apt: ['qemu-system-x86', 'qemu-utils'] },
  'debian-11': toSystemImage('debian-11', 'bullseye'),
  'debian-12': toSystemImage('debian-12', 'bookworm'),
  'debian-13': toSystemImage('debian-13', 'trixie'),
  'system-programs': { paths: systemPrograms.pins.map(({ id }) => join(systemPrograms.folder, id)) },
  x64: { ability: 'an x86-64 processor', isMet: () => process.arch === 'x64' },
  root: { ability: 'the rights of root', isMet: () => isRoot },
  // Root in a container usually may not mount.
  mount: {
    ability: 'the right to mount file systems',
    isMet: () => isRoot && spawnSync('unshare', ['--mount', 'true']).status === 0,
  },
  fuse: {
    ability: 'access to /dev/fuse in a user namespace',
    isMet: () => spawnSync('unshare', ['--map-root-user', '--mount', 'sh', '-c', ': <> /dev/fuse']).status === 0,
  },
  linux: { ability: 'Linux', isMet: () => process.platform === 'linux' },
  loop: { ability: 'loop devices', paths: ['/dev/loop-control'] },
  tun: { ability: '/dev/net/tun', paths: ['/dev/net/tun'] },
};

/**
 * Returns the needs that this machine does not meet.
 * @throws Error if a name is not in the table.
 */
export function findMissing(names) {
  return names.filter((name) => {
    if (!Object.hasOwn(table, name)) throw new Error(`unknown need "${name}"; add it to tools/test/needs.mjs`);
    const { programs = [], paths = [], isMet = () => true } = table[name];
    return !(programs.every(hasProgram) && paths.every((path) => existsSync(path)) && isMet());
  });
}

/** Returns the reason with which a test is skipped. {@link parseReason} reads it. */
export const formatReason = (missing) => `needs ${missing.join(', ')}`;

/** The reason of a test that `-t` leaves out. */
export const otherTitle = 'another title';

/** Returns the needs that the reason of a skipped test names. */
export const parseReason = (reason) => /^needs (.+)/.exec(reason)?.[1].split(', ') ?? [];

/** Explains skipped tests to a person who calls Jest, which only counts them. */
export function formatSkipNote(file, reason) {
  const canInstall = parseReason(reason).some((name) => Object.hasOwn(table, name) && !table[name].ability);
  const hint = canInstall ? ` To install the programs, run: npm test -- ${file}` : '';
  return `Tests were skipped, because ${file} ${reason}.${hint}`;
}

/** Returns the options for a test of `node:test`. They skip the test if a need is not met. */
export function needs(...names) {
  const missing = findMissing(names);
  return { skip: missing.length > 0 && formatReason(missing) };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) console.log(findMissing(Object.keys(table)).join(' '));
