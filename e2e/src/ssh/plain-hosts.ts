// Turns the servers of a site into hosts that cannot mount, and that have their own programs.
import { execFileSync } from 'node:child_process';
import { type Step, listSteps, readPage } from '../pages/page.js';
import type { Machine } from './machine.js';

/** Gives a server the devices of a container. */
export const removeFuse = (server: Machine): Promise<string> =>
  server.run(
    `mount -t tmpfs devices /mnt; cd /dev; cp -a null zero full random urandom tty fd stdin stdout stderr /mnt
    mkdir -m 1777 /mnt/shm; mount --move /mnt /dev`,
    'root',
  );

/** The kernel refuses user namespaces after chroot. Its settings would affect all machines of the test. */
export const forbidNamespaces = (server: Machine): Promise<string> =>
  server.run(
    `kill $(cat /run/sshd.pid); while ss -Hlt | grep -q ssh; do sleep 0.1; done
    mount --rbind / /mnt; chroot /mnt /usr/sbin/sshd -E /var/log/sshd.log </dev/null >/dev/null 2>&1`,
    'root',
  );

/** Copies programs of this machine, with their libraries and their loader, into the root folder of another system. */
export function installPrograms(root: string, ...names: readonly string[]): void {
  const script = String.raw`mkdir -p "$0/opt/own"
    for name; do
      files="$(command -v $name) $(ldd $(command -v $name) | grep -o '/[^ ]*')"
      cp -Lu $files "$0/opt/own"
      loader=$(echo "$files" | grep -o 'ld-linux.*')
      printf '#!/bin/sh\nexec /opt/own/%s --library-path /opt/own /opt/own/%s "$@"\n' $loader $name >"$0/usr/local/bin/$name"
      chmod -R a+rx "$0/opt/own" "$0/usr/local/bin"
    done`;
  execFileSync('sh', ['-ec', script, root, ...names]);
}

/** Runs the line for videos of docs/index.md twice on one host, with its own ffmpeg, and compares the result with a serial loop. */
export async function expectSerialVideos(laptop: Machine, host: string): Promise<void> {
  const [{ command }] = listSteps(readPage('docs/index.md', 'Shell')) as [Step];
  const line = command.replace('-S lab1', `--host-programs -S 0/:,1/${host}`);
  const expected = await laptop.run(`mkdir videos; cd videos
    for n in 1 2; do ffmpeg -v error -f lavfi -i testsrc=d=0.$n:s=64x64 -c:v mjpeg $n.mov; done
    cp -r . ../serial; cd ../serial
    for n in 1 2; do ffmpeg -v error -i $n.mov $n.mp4; done; sha256sum *`);
  for (const before of [':', 'echo old >1.mp4']) {
    const ended = await laptop.shell(`cd videos; ${before}; ${line}`);
    expect(ended).toMatchObject({ code: 0 });
    expect(ended.stderr.includes('uses its own programs')).toBe(before === ':');
    expect(await laptop.run('cd videos; sha256sum *')).toBe(expected);
  }
}
