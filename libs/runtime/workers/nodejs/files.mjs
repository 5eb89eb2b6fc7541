/** Gives scripts the files of a job whose items are files. */
import {
  chmodSync,
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { spawnSync } from 'node:child_process';

/** Folder for small files. The worker creates such a file only if the script uses its path. */
const smallFolder = '.das-files';

/**
 * Returns an item with the properties `name` and `bytes`. It also has the properties `path` (the path of a read-only file with the same
 * base name) and `text` (the content of this file as text). `path` and `text` are created at their first use, and are not part of the
 * item's JSON.
 */
function createFile({ name, bytes, unavailable, executable, modifiedMs }, path, content) {
  const getPath = () => {
    if (unavailable !== undefined) throw new Error(unavailable);
    if (content !== undefined && !existsSync(path)) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
      chmodSync(path, executable ? 0o555 : 0o444);
      if (modifiedMs !== undefined) utimesSync(path, new Date(modifiedMs), new Date(modifiedMs));
      // The folder becomes read-only, like the folders of larger files. Otherwise a script that writes next to its input would work only
      // with small files.
      chmodSync(dirname(path), 0o555);
    }
    return path;
  };
  return Object.defineProperties(
    { name, bytes },
    {
      path: { get: getPath },
      text: { get: () => decode(content ?? readFileSync(getPath())) },
    },
  );
}

/**
 * Returns the text of a file, by the rules of `--input`: gzip is unpacked, and a byte order mark selects the encoding.
 * @throws TypeError if the content is not text.
 */
function decode(content) {
  const bytes = content.toString('hex', 0, 3) === '1f8b08' ? gunzipSync(content) : content;
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  return new TextDecoder(encoding, { fatal: true }).decode(bytes);
}

/** The files of the items. `folder`: the folder where the executor provides larger files, as `<number>/<base name>`. */
export class Files {
  #last;
  #small = join(process.cwd(), smallFolder);

  constructor(folder) {
    this.folder = folder;
  }

  /** Keeps the file of the last item even if later items open their files. Returns a function that deletes it. */
  keepLast() {
    const last = this.#last;
    this.#last = undefined;
    return () => void (last !== undefined && removeFolder(dirname(last)));
  }

  /** Returns the file of an item. Deletes the file of the previous item if this worker has created that file. */
  open(number, item) {
    if (this.#last !== undefined) removeFolder(dirname(this.#last));
    this.#last = undefined;
    if (item.path !== undefined) return createFile(item, item.path);
    const where = join(String(number), basename(item.name));
    if ((item.object ?? item.unavailable) !== undefined) return createFile(item, join(this.folder, where));
    this.#last = join(this.#small, where);
    return createFile(item, this.#last, this.#readSmall(item));
  }

  /** Returns the content of a small file. It is in the item, or in a file with the content of several items. */
  #readSmall({ batch, offset, bytes, text, base64 }) {
    if (batch === undefined) return text === undefined ? Buffer.from(base64, 'base64') : Buffer.from(text);
    const content = Buffer.alloc(bytes);
    const descriptor = openSync(join(this.folder, batch), 'r');
    try {
      readSync(descriptor, content, 0, bytes, offset);
      return content;
    } finally {
      closeSync(descriptor);
    }
  }
}

/**
 * Deletes a folder as far as possible, and returns whether it is gone. Node.js cannot delete folders that are read-only, or nested deeper
 * than the longest path. For these, the programs of the system are used: POSIX requires `rm` to descend to any depth.
 */
export function removeFolder(path) {
  try {
    rmSync(path, { recursive: true, force: true });
    return true;
  } catch {
    spawnSync('/bin/sh', ['-c', 'chmod -R u+rwx "$0"; rm -rf "$0"', path], { cwd: '/', stdio: 'ignore' });
    return lstatSync(path, { throwIfNoEntry: false }) === undefined;
  }
}
