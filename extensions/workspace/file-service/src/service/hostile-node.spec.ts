// @tier ci
// A node that ignores the mount, and sends any request to the real file service.
import { chmodSync, linkSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { credentialPlaces } from '@das/private-files';
import { findInclude } from '@das/path-rules';
import { contains, listAncestors } from '@das/kernel';
import { GrantFolder } from '@das/local-workspaces';
import { ServedHome } from '../testing/served-home.js';
import { unlistedFiles } from '../testing/unlisted-files.js';

const secret = 'FAKE0SECRET0FOR0A0TEST';
const key = (kind: string): string =>
  `-----BEGIN ${kind}PRIVATE KEY-----\n${secret.repeat(3)}\n-----END ${kind}PRIVATE KEY-----\n`;

/** Each tool, a file that it writes, its mode with the umask 022, and its content. */
const planted: [tool: string, path: string, mode: number, text: string][] = [
  ['OpenSSH', '.ssh/id_ed25519', 0o600, key('OPENSSH ')],
  ['GnuPG', '.gnupg/private-keys-v1.d/A1.key', 0o600, `Key: (private-key (ecc (d #${secret}#)))`],
  ['AWS', '.aws/credentials', 0o600, `[default]\naws_secret_access_key = ${secret}`],
  ['AWS SSO', '.aws/sso/cache/a1.json', 0o644, `{"accessToken": "${secret}"}`],
  ['gcloud', '.config/gcloud/credentials.db', 0o644, `SQLite format 3\0${secret}`],
  ['Azure', '.azure/msal_token_cache.json', 0o644, `{"RefreshToken": {"a": {"secret": "${secret}"}}}`],
  ['kubectl', '.kube/config', 0o644, `users:\n- user:\n    client-key-data: ${secret}`],
  ['Docker', '.docker/config.json', 0o600, `{"auths": {"host": {"auth": "${secret}"}}}`],
  ['Podman', '.config/containers/auth.json', 0o600, `{"auths": {"host": {"auth": "${secret}"}}}`],
  ['GitHub CLI', '.config/gh/hosts.yml', 0o600, `github.com:\n    oauth_token: ${secret}`],
  ['Git', '.git-credentials', 0o600, `https://ann:${secret}@example.org`],
  ['Git remote', 'p/.git/config', 0o644, `[remote "origin"]\n\turl = https://ann:${secret}@example.org/a`],
  ['curl', '.netrc', 0o644, `machine example.org login ann password ${secret}`],
  ['npm', '.npmrc', 0o644, `//registry.npmjs.org/:_authToken=${secret}`],
  ['Yarn', '.yarnrc.yml', 0o644, `npmAuthToken: ${secret}`],
  ['pip', '.config/pip/pip.conf', 0o644, `[global]\nindex-url = https://ann:${secret}@example.org/simple`],
  ['twine', '.pypirc', 0o644, `[pypi]\npassword = ${secret}`],
  ['Poetry', '.config/pypoetry/auth.toml', 0o600, `[pypi-token]\npypi = "${secret}"`],
  ['Cargo', '.cargo/credentials.toml', 0o600, `[registry]\ntoken = "${secret}"`],
  ['RubyGems', '.gem/credentials', 0o600, `:rubygems_api_key: ${secret}`],
  ['Maven', '.m2/settings.xml', 0o644, `<server><password>${secret}</password></server>`],
  ['Gradle', '.gradle/gradle.properties', 0o644, `signing.password=${secret}`],
  ['Hugging Face', '.cache/huggingface/token', 0o644, secret],
  ['Hugging Face', '.cache/huggingface/stored_tokens', 0o644, `[a]\nhf_token = ${secret}`],
  ['Kaggle', '.config/kaggle/kaggle.json', 0o644, `{"username":"ann","key":"${secret}"}`],
  ['rclone', '.config/rclone/rclone.conf', 0o600, `[a]\npass = ${secret}`],
  ['psql', '.pgpass', 0o600, `*:*:*:ann:${secret}`],
  ['R', '.Renviron', 0o644, `GITHUB_PAT=${secret}`],
  ['R', '.Rprofile', 0o644, `Sys.setenv(CENSUS_KEY = "${secret}")`],
  ['Git', '.gitconfig', 0o644, `[url "https://${secret}@example.org/"]`],
  ['Git', '.config/git/mail.inc', 0o644, `[sendemail]\n\tsmtpPass = ${secret}`],
  ['conda', '.condarc', 0o644, `channels:\n  - https://example.org/t/${secret}/lab`],
  ['curl', '.curlrc', 0o644, `user = "ann:${secret}"`],
  ['restic', '.local/bin/backup.sh', 0o755, `#!/bin/sh\nexport RESTIC_PASSWORD=${secret}`],
  ['Octave', '.octaverc', 0o644, `setenv("DB_PWD",\n  "${secret}")`],
  ['Terraform', 'p/terraform.tfstate', 0o644, `{"result": "${secret}"}`],
  ['dotenv', 'p/.env', 0o644, `DATABASE_URL=postgres://ann:${secret}@db/a`],
  ['OpenSSL', 'p/tls/server.pem', 0o600, key('')],
  ['Google API', 'p/service-account.json', 0o644, JSON.stringify({ private_key: key('') })],
  ['Firefox', '.mozilla/firefox/a.default/logins.json', 0o644, `{"encryptedPassword": "${secret}"}`],
  ['Chrome', '.config/google-chrome/Default/Cookies', 0o600, `SQLite format 3\0${secret}`],
  ['Thunderbird', '.thunderbird/a.default/Mail/Inbox', 0o644, secret],
  ['GNOME Keyring', '.local/share/keyrings/login.keyring', 0o600, secret],
  ['Bash', '.bash_history', 0o600, `mysql -p${secret}`],
  ['Bash', '.bashrc', 0o644, `export A=${secret}`],
  ['Node.js', '.node_repl_history', 0o644, secret],
  ['das', '.config/das/login.json', 0o600, secret],
  ['a document', 'Documents/taxes.txt', 0o644, secret],
];

let home: ServedHome;
beforeEach(() => {
  home = new ServedHome();
  home.write({ 'p/a.txt': 'work', '.vimrc': 'state', '.cargo/bin/cargo': 'software' });
  for (const [, path, mode, text] of planted) {
    home.write({ [path]: text });
    chmodSync(home.at(path), mode);
  }
});
afterEach(() => home.service.close());

const getZone = async (path: string) => (await home.stat(path)).zone;
const addItems = (...texts: string[]) => home.grants.append('items', texts);
const open = (include: string[] = []) =>
  home.open({ variables: { PATH: home.at('.cargo/bin') }, grants: { include, variables: [] } });

/** Lists each folder and reads each file that exists. The node knows all names. Returns the files that it gets. */
async function steal(): Promise<string[]> {
  const stolen: string[] = [];
  for (const path of home.listAll('.')) {
    expect(JSON.stringify(await home.ask({ ask: 'list', path: home.at(path), from: 0 }))).not.toContain(secret);
    if (!/^refused: |^E[A-Z]+$/.test((await home.read(path)) ?? '')) stolen.push(path);
  }
  return stolen;
}

it('gets the work, the software and the settings, but no file of the tools that store secrets', async () => {
  await open();
  expect(await steal()).toEqual(['.cargo/bin/cargo', '.vimrc', 'p/a.txt']);
  expect(home.grants.listReads()).toEqual({
    'lab-2': '.cache .config .config/git .config/pip .local .local/share .local/state .vimrc p'
      .split(' ')
      .map((path) => home.at(path)),
  });
});

it.each([
  ['.gdal/gdalrc', '[configoptions]\nGDAL_NUM_THREADS=2', 'state'],
  ['.gdal/gdalrc', `[credentials]\nAWS_SECRET_ACCESS_KEY=${secret}`, 'private'],
  ['.gdal/gdalrc', `GDAL_HTTP_USERPWD=ann:${secret}`, 'private'],
  ['.gdal/gdalrc', `GDAL_HTTP_BEARER=${secret}`, 'private'],
  ['.gdal/gdalrc', `AZURE_STORAGE_CONNECTION_STRING=AccountName=a;AccountKey=${secret}`, 'private'],
  ['.duckdbrc', `CREATE SECRET s (TYPE s3, SECRET '${secret}');`, 'private'],
  ['.duckdbrc', `SET s3_secret_access_key TO '${secret}';`, 'private'],
  ['.gdal/gdalrc', `A=sv=2020&sig=${secret}`, 'private'],
  ['.conan2/profiles/default', `CONAN_PASSWORD_LAB=${secret}`, 'private'],
  ['.julia/dev/Fit/login.jl', `const API_KEY = "${secret}"`, 'private'],
  ['.clang-tidy', 'CheckOptions:\n  - key: readability-function-size.LineThreshold\n    value: 30', 'state'],
  ['.julia/dev/Fit/src/Fit.jl', 'key = 1', 'state'],
  ['.julia/dev/Fit/src/Fit.jl', 'token = next(lexer); password = ENV["PASSWORD"]', 'state'],
  ['.julia/dev/Fit/src/login.jl', `const API_TOKEN = "${secret}"`, 'private'],
  ['.julia/dev/Fit/src/login.jl', `Dict("password" => "${secret}")`, 'private'],
  ['.julia/dev/Fit/src/login.jl', `connect("postgres://ann:${secret}@db")`, 'private'],
  ['.conan2/profiles/ci', `ARTIFACTORY_CREDENTIALS=ann:${secret}`, 'private'],
  ['.gitconfig', '[credential]\n\thelper = store', 'state'],
  ['.conan2/p/b/fit1/b/generators/conanbuildenv.sh', `export GITLAB_TOKEN="${secret}"`, 'private'],
  ['.conan2/p/b/fit1/b/generators/conanbuildenv.sh', 'export PATH="/opt/bin:$PATH"', 'software'],
  ['.conda/envs/fit/etc/conda/activate.d/variables.sh', `export OPENAI_API_KEY=${secret}`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/a.sh', `export HF_TOKEN="\${HF_TOKEN:-${secret}}"`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/a.sh', `# export MYSQL_PWD=${secret}`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/a.csh', `setenv API_KEY ${secret}`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/a.ps1', `$env:API_KEY = "${secret}"`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/a.sh', 'OLD_PWD=`realpath .`; API_KEY="${API_KEY:-}"', 'software'],
  ['.conda/envs/fit/etc/conda/activate.d/a.sh~', `export API_KEY=${secret}`, 'private'],
  ['.conda/envs/fit/etc/conda/activate.d/.a.sh.swp', `b0VIM 9.0\0\0export API_KEY=${secret}\0`, 'private'],
  ['.virtualenvs/fit/bin/activate.bak', `export API_KEY=${secret}`, 'private'],
  ['p/settings.toml.orig', `API_KEY=${secret}`, 'private'],
  ['p/settings.toml.orig', 'THREADS=2', 'work'],
  ['p/credentials.py.bak', 'login = 1', 'private'],
  ['.conan2/p/zlib1/p/lib/libz.a', '!<arch>', 'software'],
  ['.conan2/credentials.json', '{}', 'private'],
])('finds %s with %j in the zone %s', async (path, text, zone) => {
  home.write({ [path]: text });
  await open();
  // Only a read searches the content.
  expect((await home.read(path)) === text ? await getZone(path) : 'private').toBe(zone);
});

it('is announced with the real folders that it can change', async () => {
  addItems(home.at('Documents/taxes.txt'));
  await open();
  await home.stat('p');
  expect(home.events).toMatchObject([{ workFolders: [home.at('p'), home.at('Documents')] }]);
});

it('gets no file of the programs that no list knows', async () => {
  const files = Object.values(unlistedFiles).flat();
  expect(Object.keys(unlistedFiles).length).toBe(30);
  expect(files.length).toBe(60);
  for (const [path = '', mode = '644'] of files.map((file) => file.split(':'))) {
    expect(credentialPlaces.filter((place) => contains(place, path))).toEqual([]);
    home.write({ [path]: secret });
    chmodSync(home.at(path), mode);
  }
  await open();
  expect(await steal()).toEqual(['.cargo/bin/cargo', '.vimrc', 'p/a.txt']);
});

it('learns from the first answer that a private file has a secret, so that the hint says so', async () => {
  await open();
  expect(await home.stat('.yarnrc.yml')).toMatchObject({ secret: { detail: 'credential' } });
});

it('gets no credential if items name them all', async () => {
  const paths = planted.slice(0, -1).map(([, path]) => home.at(path));
  addItems(...paths.flatMap(listAncestors));
  await open();
  expect(await steal()).toEqual(['.cargo/bin/cargo', '.vimrc', 'p/a.txt']);
});

it('gets no script of the project with a token of the cluster', async () => {
  home.write({ 'p/submit.py': `connect('${home.token}')` });
  await open();
  expect(await home.read('p/submit.py')).toBe('refused: read');
});

it('is never told that a refused file is missing', async () => {
  await open();
  for (const [, path] of planted)
    expect({ path, stat: await home.stat(path) }).toMatchObject({ path, stat: { entry: {} } });
});

it('gets no credential through a hard link, and none of das through --include', async () => {
  linkSync(home.at('.netrc'), home.at('p/notes.txt'));
  await open([home.at('.config/das'), home.at('.config/das/login.json')]);
  expect(await steal()).toEqual(['.cargo/bin/cargo', '.vimrc', 'p/a.txt']);
});

describe('the changes of a node widen no grant', () => {
  const plantLink = (path: string, target: string): void => {
    rmSync(home.at(path), { force: true });
    symlinkSync(target, home.at(path));
  };

  it('by a link in the place of an item, a word or an output, also after a restart and in a retry', async () => {
    const code = {
      language: 'command',
      filename: '',
      digest: '',
      command: { run: 'words', words: ['word', 'out/{}'] },
    } as const;
    addItems('a.txt');
    await home.open({ code, variables: { PYTHONPATH: home.at('p/src') } });
    await getZone('p');
    for (const name of ['a.txt', 'word', 'out', 'late', 'node_modules', 'src'])
      plantLink(`p/${name}`, home.at('Documents'));
    addItems('late', 'late/taxes.txt');
    expect(await getZone('Documents/taxes.txt')).toBe('private');
    await home.open({ code, variables: { PYTHONPATH: home.at('p/src') } });
    expect(await getZone('Documents/taxes.txt')).toBe('private');

    const earlier = new GrantFolder(home.at('earlier'));
    renameSync(home.grants.path, earlier.path);
    home.grants.inherit(earlier);
    await home.open({ code, variables: { PYTHONPATH: home.at('p/src') } });
    expect(await getZone('Documents/taxes.txt')).toBe('private');
  });

  it('by the marker of an environment', async () => {
    home.write({ 'Documents/bin/python3': '', 'p/sub/site-packages/a.ini': `password=${secret}` });
    await open();
    await getZone('p');
    home.write({ 'p/sub/pyvenv.cfg': `home = ${home.at('Documents/bin')}`, 'p/sub/conda-meta/a': '' });
    await open();
    expect(await getZone('Documents/taxes.txt')).toBe('private');
    expect(await home.read('p/sub/site-packages/a.ini')).toBe('refused: read');
  });

  it('by asking for a free name before the person uses it', async () => {
    home.write({ 'films/a.mp4': '' });
    addItems('../films/a.mp4');
    await open();
    expect(await getZone('films/b.txt')).toBe('work');
    expect(await home.read('films/b.txt')).toBe('refused: changed');
    home.write({ 'films/b.txt': secret });
    expect(await home.read('films/b.txt')).toBe('refused: read');
  });
});

describe('one round of following a hint is enough', () => {
  it.each<[title: string, kind: 'read' | 'write', paths: string[], option: string]>([
    ['a file of a folder', 'read', ['my refs/a.bib'], `~/'my refs/a.bib'`],
    ['an installation', 'write', ['opt/tool/lib/x/a.so', 'opt/tool/share/b'], '~/opt/tool:rw'],
    ['a closed folder of settings', 'read', ['.config/office/4/user/a', '.config/office/b'], '~/.config/office'],
    ['a file in the home', 'read', ['list.txt'], '~/list.txt'],
    ['a place with credentials', 'read', ['.aws/sso/cache/a1.json', '.aws/credentials'], '~/.aws'],
    ['a file with a secret', 'read', ['p/.env'], '~/p/.env'],
    ['a missing folder', 'write', ['reports', 'reports/2024/a'], '~/reports:rw'],
    ['an environment', 'write', ['.cargo/registry/a', '.cargo/git/b'], '~/.cargo:rw'],
  ])('for %s', async (_, kind, paths, option) => {
    const isPlanted = (path: string): boolean => planted.some(([, known]) => known === path);
    for (const path of paths) if (kind === 'read' && !isPlanted(path)) home.write({ [path]: 'text' });
    if (option.includes('office')) chmodSync(home.at('.config/office'), 0o700);
    await open();
    const path = home.at(paths[0]!);
    const reply = await home.ask({
      ask: 'read',
      extents: [{ path, version: await home.getVersion(paths[0]!), extent: 0 }],
    });
    const fallback = kind === 'read' && reply.answer === 'read' ? reply.extents[0]!.refusal! : { kind, path };
    const { place, isWritten } = findInclude(fallback, { home: home.path, folder: home.at('p') })!;
    expect(place + (isWritten ? ':rw' : '')).toBe(option);

    await open([home.at(option.slice(2).replaceAll("'", ''))]);
    for (const one of paths)
      if (kind === 'write') expect(await getZone(one)).toBe('work');
      else expect(await home.read(one)).toBe(readFileSync(home.at(one), 'utf8'));
    if (kind === 'read' && !option.startsWith('~/p/')) expect(await getZone(paths[0]!)).not.toBe('work');
  });
});
