import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the commit of a clone without running git, or an empty text. The build of the image has only these files of `.git`. */
export function readHead(root) {
  const read = (name) => {
    try {
      return readFileSync(join(root, '.git', name), 'utf8').trim();
    } catch {
      return '';
    }
  };
  const branch = /^ref: (.+)/.exec(read('HEAD'))?.[1];
  const findPacked = () =>
    read('packed-refs')
      .split('\n')
      .find((line) => line.endsWith(` ${branch}`));
  const text = branch === undefined ? read('HEAD') : read(branch) || findPacked();
  return /^[\da-f]{40,}/.exec(text ?? '')?.[0] ?? '';
}
