import { type Env, readEnvironment } from '@das/platform/basics';

/**
 * Returns the environment of Postgres, NATS, etcd and Patroni. It has no variable such as PGDATA or GOMEMLIMIT, which would change their
 * behavior. Programs outside of the system's folders, for example from `module load`, need LD_LIBRARY_PATH.
 */
export function createServerEnvironment(): Env {
  const { PATH, LD_LIBRARY_PATH } = readEnvironment();
  return { PATH, LD_LIBRARY_PATH, TZ: 'UTC' };
}
