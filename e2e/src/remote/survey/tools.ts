// Tools for files, text and the network.
import { type Program, namesOwnPath, texts } from './program.js';

/** The second machine reaches this address too. */
const serveFiles = `python3 -m http.server --bind $ADDRESS 8124 > /dev/null 2>&1 &
trap "kill $!; wait $!" EXIT
until (: < /dev/tcp/$ADDRESS/8124) 2> /dev/null; do sleep 0.05; done`;

const repository = {
  needs: ['git'],
  settings: '~/.gitconfig',
  files: { ...texts, '.gitconfig': '[user]\nname = Ada\nemail = ada@example.org\n[alias]\nwho = log --format=%an\n' },
  setup: 'git init -q; git add .; git commit -q -m first; echo kiwi >> b.txt',
  varying: /^\.git\/index$/,
};

export const toolPrograms: Program[] = [
  {
    ...repository,
    title: 'git log and git status',
    command: 'git who {}.txt; git status --short {}.txt',
    prints: /^Ada\nAda\n M b.txt\n$/,
    expected: 'hint',
    failsOnHost: /not a git repository/,
  },
  {
    ...repository,
    title: 'git diff',
    command: 'git diff --numstat {}.txt',
    prints: /^1\t0\tb.txt\n$/,
    expected: 'home',
    failsOnHost: /Not a git repository/,
  },
  {
    title: 'SQLite, a database for each item',
    needs: ['sqlite'],
    settings: '~/.sqliterc',
    files: { ...texts, '.sqliterc': '.mode json\n' },
    // SQLite takes the home from /etc/passwd, where the user of the tests has none.
    command:
      'sqlite3 -init ~/.sqliterc {}.db "create table t (name)" ".import --csv {}.txt t" "select count(*) as n from t"',
    prints: /^\[{"n":2}\]\n\[{"n":3}\]\n$/,
    failsOnHost: namesOwnPath,
  },
  {
    title: 'SQLite, one shared database',
    needs: ['sqlite'],
    settings: '~/.sqliterc',
    files: { '.sqliterc': '.timeout 60000\n.mode json\n' },
    setup: 'sqlite3 all.db "create table t (n); insert into t values (0)"',
    command: 'sqlite3 -init ~/.sqliterc all.db "update t set n = n + 1" "select count(*) as {} from t"',
    prints: /^\[{"a":1}\]\n\[{"b":1}\]\n$/,
    expected: 'home',
    failsOnHost: namesOwnPath,
  },
  {
    title: 'SQLite, queries on a database outside the project',
    needs: ['sqlite'],
    setup: 'sqlite3 ~/all.db "create table t (n); insert into t values (7)"',
    command: 'sqlite3 -json ~/all.db "select n as {} from t"',
    prints: /^\[{"a":7}\]\n\[{"b":7}\]\n$/,
    failsOnHost: namesOwnPath,
  },
  {
    title: 'curl',
    needs: ['curl'],
    settings: '~/.curlrc',
    files: { ...texts, '.curlrc': 'silent\nwrite-out = "%{http_code}\\n"\n' },
    profile: serveFiles,
    command: 'curl -o {}.got http://$ADDRESS:8124/{}.txt',
    prints: /^200\n200\n$/,
  },
  {
    title: 'wget',
    needs: ['wget'],
    settings: '~/.wgetrc',
    files: { ...texts, '.wgetrc': 'quiet = on\ndir_prefix = got\n' },
    profile: serveFiles,
    command: 'wget http://$ADDRESS:8124/{}.txt; cat got/{}.txt',
    prints: /^pear\n/,
  },
  {
    title: 'rsync',
    needs: ['rsync'],
    settings: '~/.popt',
    files: {
      'project/a/x': '1',
      'project/a/x.bak': '0',
      'project/b/d/y': '2',
      '.popt': 'rsync alias --mine -a --exclude=*.bak\n',
    },
    setup: 'ln -s x a/link; mkdir backup',
    command: 'rsync --mine {} backup/ && find backup/{} | sort',
    prints: /^backup\/a\nbackup\/a\/link\nbackup\/a\/x\nbackup\/b\n/,
  },
  {
    title: 'tar',
    needs: [],
    settings: '~/.tarignore',
    files: { 'project/a/x': '1', 'project/a/.y': '2', 'project/b/z': '3', 'project/b/z.o': '', '.tarignore': '*.o\n' },
    setup: 'ln -s x a/link',
    profile: 'export TAR_OPTIONS="--sort=name --exclude-from=$HOME/.tarignore"',
    command: 'tar -czf {}.tgz {} && mkdir {}.out && tar -xvzf {}.tgz -C {}.out',
    prints: /^a\/\na\/.y\na\/link\na\/x\nb\/\nb\/z\n$/,
    failsOnHost: /\.tarignore: No such file/,
  },
  {
    title: 'gzip and sed -i',
    needs: [],
    files: texts,
    command: 'sed -i s/p/P/ {}.txt && gzip -n {}.txt && zcat {}.txt.gz',
    prints: /^Pear\naPple\n/,
    failsOnHost: /an item moves or deletes/,
  },
  {
    title: 'jq',
    needs: ['jq'],
    settings: '~/.jq',
    files: { ...texts, '.jq': 'def shout: ascii_upcase;\n' },
    command: 'jq -R -r shout {}.txt',
    prints: /^PEAR\n/,
  },
  {
    title: 'Vim',
    needs: ['vim'],
    settings: '~/.vimrc',
    files: { ...texts, '.vimrc': 'set nocompatible shiftwidth=3 expandtab\n' },
    command: 'vim.tiny -e -s -u ~/.vimrc -c "%>" -c wq {}.txt < /dev/null; cat {}.txt',
    prints: /^ {3}pear\n/,
    failsOnHost: namesOwnPath,
  },
  {
    title: 'GNU parallel',
    needs: ['parallel'],
    settings: '~/.parallel/config',
    files: { ...texts, '.parallel/config': '--tag\n--keep-order\n--will-cite\n' },
    command: 'parallel echo :::: {}.txt',
    prints: /^pear\tpear\n/,
    failsOnHost: /an item writes ~\/\.parallel/,
  },
  {
    title: 'OpenSSL',
    needs: [],
    settings: 'a key in ~/.ssh',
    files: texts,
    setup: 'mkdir -m 700 ~/.ssh; openssl genpkey -algorithm ed25519 -out ~/.ssh/signing.pem',
    command: 'openssl pkeyutl -sign -rawin -inkey ~/.ssh/signing.pem -in {}.txt -out {}.sig && wc -c < {}.sig',
    prints: /^64\n64\n$/,
    expected: 'hint',
    failsOnHost: namesOwnPath,
  },
];
