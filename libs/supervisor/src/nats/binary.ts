import { StartError, findProgram, installCommand } from '@das/platform/basics';

/** Returns the path of the `nats-server` program. @throws StartError with instructions for installing it. */
export function findNatsServer(path: string | undefined, further?: readonly string[]): string {
  const file = findProgram('nats-server', path ?? '', further);
  if (file !== undefined) return file;
  throw new StartError('nats-server is not installed', {
    hint: installCommand,
  });
}
