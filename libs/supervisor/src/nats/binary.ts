import { StartError, findProgram } from '@das/platform/basics';

/** Returns the path of the `nats-server` program. @throws StartError with instructions for installing it. */
export function findNatsServer(path: string | undefined, further?: readonly string[]): string {
  const file = findProgram('nats-server', path ?? '', further);
  if (file !== undefined) return file;
  throw new StartError('nats-server is not installed', {
    hint: [
      'install it with `apt-get install nats-server` (Debian, Ubuntu) or `brew install nats-server`',
      'or put a release from https://github.com/nats-io/nats-server/releases on your PATH',
      'or use a server on another machine: DAS_NATS_URL=nats://host:4222',
    ].join('; '),
  });
}
