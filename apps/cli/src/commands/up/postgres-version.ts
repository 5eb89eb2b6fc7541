import { readSecretSetting } from '@das/platform/basics';
import { convertPostgres, planPostgresConversion } from '@das/supervisor';
import type { Context } from '../../context.js';
import { ExitError, exitCodes } from '../../errors.js';

/**
 * Converts the database of a stopped home, if its major version of Postgres is not the one to use (ADR 93).
 * @throws StartError, HomeInUseError; ExitError after an interrupt.
 */
export async function adaptToPostgres(context: Context, home: string): Promise<void> {
  const { io, clock } = context;
  if (readSecretSetting(io.env, 'DAS_DATABASE_URL') !== undefined) return;
  const conversion = await planPostgresConversion(home, io.env);
  if (conversion === undefined) return;
  const { copyDatabase, useDatabase } = await import('@das/store/backup');
  const abort = new AbortController();
  const stopListening = io.onInterrupt(() => abort.abort());
  const copy = (fromUrl: string, toUrl: string) =>
    useDatabase(fromUrl, (from) => useDatabase(toUrl, (to) => copyDatabase(from, to, abort.signal)));
  context.note(`converting the database from Postgres ${conversion.from.version} to ${conversion.to.version} …`);
  try {
    const old = await convertPostgres({ ...conversion, home, clock, copy });
    context.note(`converted; when you have checked your jobs, you can delete the old data in ${old}`);
  } catch (thrown) {
    if (!abort.signal.aborted) throw thrown;
  } finally {
    stopListening();
  }
  if (abort.signal.aborted) throw new ExitError(exitCodes.cancelled);
}
