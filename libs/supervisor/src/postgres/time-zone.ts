import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

const lines = "timezone = 'GMT'\nlog_timezone = 'GMT'\n";

/**
 * Overrides the time zone that `initdb` has written into a data folder. A downloaded Postgres has no files for time zones, and refuses to
 * start with an unknown zone in its configuration, even if its command line names another one.
 */
export async function useBuiltInTimeZone(data: string): Promise<void> {
  // The folder can belong to another account than this process.
  const flags = constants.O_RDWR | constants.O_APPEND | constants.O_NOFOLLOW;
  const file = await open(join(data, 'postgresql.auto.conf'), flags).catch(() => undefined);
  try {
    if (file && !(await file.readFile('utf8')).includes(lines)) await file.appendFile(lines);
  } finally {
    await file?.close();
  }
}
