// The programs that `das` can download. lock.mjs turns these recipes into libs/launcher/binary-installer/lock.json.

const library = 'lib/python3.13';

/** conda-forge's Python looks for certificates and time zones in the folder of its build. With these lines, it uses those of the system. */
const useSystemFiles = {
  [`${library}/ssl.py`]: `
def _set_default_verify_paths(self):  # Added by DAS Node.
    _SSLContext.set_default_verify_paths(self)
    files = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"]
    found = next(filter(os.path.isfile, files), None)
    if found and "SSL_CERT_FILE" not in os.environ:
        self.load_verify_locations(found)
SSLContext.set_default_verify_paths = _set_default_verify_paths
`,
  [`${library}/zoneinfo/_tzpath.py`]: `
if "PYTHONTZPATH" not in os.environ:  # Added by DAS Node.
    reset_tzpath(["/usr/share/zoneinfo"])
`,
};

const postgres = (major) => ({
  conda: `postgresql=${major}`,
  main: 'bin/postgres',
  keep: [
    ...['postgres', 'initdb', 'psql', 'pg_dump', 'pg_restore'].map((name) => `bin/${name}`),
    // Patroni calls these.
    ...['ctl', 'controldata', 'basebackup', 'rewind', 'waldump', 'isready'].map((name) => `bin/pg_${name}`),
    ...['plpgsql', 'dict_snowball', 'libpqwalreceiver'].map((name) => `lib/${name}.so`),
    'share',
  ],
  omit: /^share\/(?!postgres|pg_|sql_|system_|information_|snowball|timezonesets|tsearch_data|extension)[^/]+/,
});

/**
 * `conda` is the package of conda-forge, and `debian` the one of Debian. `keep` needs no shared libraries, because lock.mjs adds those
 * that the kept files load. `omit` matches the exceptions from `keep`. The other fields are those of `Pin` in libs/launcher/binary-installer.
 */
export const recipes = {
  node: { conda: 'nodejs=26', main: 'bin/node', keep: ['bin/node'] },
  python: {
    conda: 'python=3.13',
    main: 'bin/python3',
    move: { 'site-packages': `${library}/site-packages` },
    keep: ['bin/python', 'bin/python3', 'bin/python3.13', library],
    omit: /^lib\/python[^/]*\/(?:test|idlelib|tkinter|turtledemo|config-[^/]*|lib-dynload\/(?:_tkinter|_test|_ctypes_test|_?xx)[^/]*)(?=\/|$)/,
    append: useSystemFiles,
  },
  bubblewrap: { conda: 'bubblewrap', main: 'bin/bwrap', keep: ['bin/bwrap'] },
  // A home keeps its version of Postgres, so each version that a system may have installed is here.
  ...Object.fromEntries([14, 15, 16, 17, 18].map((major) => [`postgres-${major}`, postgres(major)])),
  'nats-server': {
    debian: 'nats-server',
    main: 'bin/nats-server',
    move: { 'usr/sbin': 'bin' },
    keep: ['bin/nats-server'],
  },
  // For the example das-quality. This version still runs on Python 3.9, the oldest one that nodes support.
  'websocket-client': {
    conda: 'websocket-client=1.8',
    move: { 'site-packages': 'lib' },
    keep: ['lib/websocket'],
    omit: /^lib\/websocket\/tests/,
  },
};
