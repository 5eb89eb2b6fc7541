// Loads the chunks of a bundle with V8's code cache (ADR 34). The build copies this file to `dist/`. It has only old syntax, so that an old
// Node.js prints the error of `checkNode` and no SyntaxError.
'use strict';
const fs = require('fs');
const { isAbsolute, join } = require('path');
const { Script } = require('vm');
const { crc32 } = require('zlib');

/** A program that runs for longer writes its caches after this time (ms), and not at its exit. */
const saveAfterMs = 10000;
/** A command that runs for longer loads the imports that it has not used yet (ms). */
const loadAfterMs = 1000;
/** Caches of other versions of Node.js and of other installations are deleted at this age (ms). */
const cacheAgeMsMax = 30 * 24 * 3600 * 1000;
const checksumBytes = 4;

function checkNode() {
  const needed = require('../package.json').engines.node.replace('>=', '');
  if (Number.parseInt(process.versions.node, 10) >= Number(needed)) return;
  console.error(`error: das needs Node.js ${needed} or newer, but ${process.execPath} is ${process.versions.node}`);
  console.error('hint: install a newer version from https://nodejs.org, and put it first on your PATH');
  process.exit(1);
}

/** Returns undefined if `work` throws. Without a cache, the program only starts more slowly. */
function attempt(work) {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Creates a folder in a parent that belongs to this user. Returns true if nobody else can write to it, because a cache is code. */
function claimFolder(parent, name) {
  if (fs.statSync(parent).uid !== process.geteuid()) return false;
  const folder = join(parent, name);
  fs.mkdirSync(folder, { recursive: true, mode: 0o711 });
  fs.accessSync(folder, fs.constants.W_OK);
  const { uid, mode } = fs.lstatSync(folder);
  return uid === process.geteuid() && (mode & 0o022) === 0;
}

/**
 * Prefers the installation, because the caches are then deleted with it. The other place is hidden from jobs, whereas a job may well get
 * `--write ~/.cache`. Returns undefined if there is no safe folder.
 */
function findCacheFolder() {
  const { HOME = '' } = process.env;
  const places = [
    [__dirname, 'code-cache'],
    [HOME, '.local/state/das/.code-cache'],
  ];
  const found = places.find(([parent, name]) => isAbsolute(parent) && attempt(() => claimFolder(parent, name)));
  return found && join(...found);
}

/** V8 compares only the length of the source, and can crash on damaged data. So a cache begins with a checksum of both. */
function readCache(file, sourceSum) {
  const bytes = fs.readFileSync(file);
  const data = bytes.subarray(checksumBytes);
  return bytes.readUInt32LE() === crc32(data, sourceSum) ? data : undefined;
}

function writeCache({ file, sourceSum, script }) {
  const data = script.createCachedData();
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32LE(crc32(data, sourceSum));
  const draft = `${file}.${process.pid}`;
  try {
    fs.writeFileSync(draft, Buffer.concat([checksum, data]), { mode: 0o600 });
    fs.renameSync(draft, file);
  } finally {
    fs.rmSync(draft, { force: true });
  }
}

/** The code caches of one program. Their names are `cache.OWNER.BUILD.CHUNK`. */
class CodeCache {
  constructor(program, build) {
    const { version, arch, execArgv, env, argv } = process;
    // Another command would replace the caches of `das run` with caches that lack its functions.
    const isRun = argv.includes('run');
    this.folder = findCacheFolder();
    // V8 rejects a cache of another version, or with other flags.
    this.owner = `cache.${crc32([__dirname, program, isRun, version, arch, execArgv, env.NODE_OPTIONS].join())}.`;
    this.prefix = `${this.owner}${crc32(build)}.`;
    this.chunks = [];
    this.timer = undefined;
    process.once('exit', () => this.timer && this.save());
  }

  /** Returns the function of a CommonJS chunk. Stack traces have its real path and line numbers. */
  compile(name) {
    const filename = join(__dirname, name);
    const source = fs.readFileSync(filename);
    const file = this.folder && join(this.folder, this.prefix + name);
    const sourceSum = crc32(source);
    const cachedData = file && attempt(() => readCache(file, sourceSum));
    const code = `(function (exports, require, module, __filename, __dirname) {\n${source}\n})`;
    const script = new Script(code, { filename, lineOffset: -1, cachedData });
    this.chunks.push({ file, sourceSum, script });
    if (file && (!cachedData || script.cachedDataRejected))
      this.timer = this.timer || setTimeout(() => this.save(), saveAfterMs).unref();
    return script.runInThisContext();
  }

  /** A cache contains the functions that have run so far. So it is written late, and again with each chunk that is new. */
  save() {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const name of attempt(() => fs.readdirSync(this.folder)) || []) attempt(() => this.removeIfOld(name));
    for (const chunk of this.chunks) attempt(() => writeCache(chunk));
  }

  removeIfOld(name) {
    if (!name.startsWith('cache.') || name.startsWith(this.prefix)) return;
    const file = join(this.folder, name);
    if (name.startsWith(this.owner) || Date.now() - fs.statSync(file).mtimeMs > cacheAgeMsMax) fs.rmSync(file);
  }
}

/** Returns a function that loads a module after a while, unless the program has ended. An upgrade could otherwise delete it first. */
function loadLater(load) {
  const ids = new Set();
  const loadAll = () => {
    for (const id of ids) attempt(() => load(id));
    ids.clear();
  };
  return (id) => {
    if (ids.size === 0) setTimeout(loadAll, loadAfterMs).unref();
    ids.add(id);
  };
}

/** Runs the chunk `entry` of a program, and returns its exports. The name of the chunk contains a hash of the whole program. */
module.exports = function loadBundle(program, entry) {
  checkNode();
  globalThis.dasCommit = attempt(() => fs.readFileSync(join(__dirname, 'commit'), 'utf8'));
  const cache = new CodeCache(program, entry);
  const modules = new Map();
  const load = (id) => {
    if (!id.startsWith('./')) return require(id);
    if (modules.has(id)) return modules.get(id).exports;
    const name = id.slice(2);
    const chunk = { exports: {} };
    modules.set(id, chunk);
    try {
      cache.compile(name).call(chunk.exports, chunk.exports, load, chunk, join(__dirname, name), __dirname);
    } catch (thrown) {
      modules.delete(id);
      if (thrown.code === 'ENOENT' && thrown.path === join(__dirname, name))
        throw new Error('das was upgraded or removed while this process ran; run das down, and start it again');
      throw thrown;
    }
    return chunk.exports;
  };
  load.ahead = program === 'node' ? load : loadLater(load);
  return Object.assign(load, require)(`./${entry}`);
};
