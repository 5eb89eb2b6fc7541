/* A further session on the connection of a host, for the stream of one job (ADR 20). */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { formatShellWords } from '@das/kernel';
import { type Master, dialControl, exchangeLines, replySchema } from './control-socket.js';

/** The script in the private folder of a node that connects its standard streams to a socket of that node. */
export const sessionScript = 'session';

/** Runs a command with descriptor 3 as its input and output. */
export const streamJoiningScript = 'exec "$@" <&3 >&3 3>&-';

/**
 * Without a configuration, the session forwards nothing. If the server refuses it, ssh would log in again, which could ask the person or
 * lock the account. A proxy that fails prevents this.
 */
const options = ['-F', '/dev/null', '-o', 'ProxyCommand=false', '-T'];

/**
 * Connects to a socket of a node, through the login that the supervisor of `home` has on its host. Resolves with undefined without such a
 * login. If the host refuses the session, the returned socket closes. ssh ends with that socket, also if this process is killed.
 */
export async function dialSession(home: string, node: string, socketName: string): Promise<Socket | undefined> {
  const master = await findMaster(home, node);
  if (master === undefined) return undefined;
  const words = [master.program, ...options, '-S', master.path.replaceAll('%', '%%'), `files-for-${node}`, 'sh'];
  // Ctrl-C must not reach ssh, because running items still return their files.
  const ssh = spawn('/bin/sh', ['-c', streamJoiningScript, 'sh', ...words], {
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  ssh.on('error', () => undefined).unref();
  if (ssh.pid === undefined) return undefined;
  const socket = (ssh.stdio[3] as Socket).on('error', () => undefined).once('close', () => ssh.kill('SIGKILL'));
  ssh.once('exit', () => socket.destroy());
  socket.write(`cd ${formatShellWords([master.folder])} && exec sh ./${sessionScript} ${socketName}; exit\n`);
  return socket;
}

async function findMaster(home: string, name: string): Promise<Master | undefined> {
  const control = await dialControl(home);
  if (control === undefined) return undefined;
  return new Promise<Master | undefined>((resolve) => {
    control.unref().once('close', () => resolve(undefined));
    const send = exchangeLines(control, replySchema, (reply) => resolve('master' in reply ? reply.master : undefined));
    send({ kind: 'master', name });
  }).finally(() => control.destroy());
}
