import type { checkBackup } from '@das/store/backup';
import type { SavedStart } from '@das/supervisor';
import type { Context } from '../../context.js';
import { formatShellWords } from '../../core/format.js';
import { nameSetting, toArguments } from '../../core/saved-start.js';
import { formatHomeCommand } from '../../output/cluster/home-command.js';
import { isOwnAddress } from '../up/up-checks.js';

type Reach = NonNullable<Awaited<ReturnType<typeof checkBackup>>['reach']>;

/** The settings that a restore takes from its own environment, because they belong to the new machine. */
export const placeSettings = /^DAS_(DATABASE_URL|DATABASE_URL_FILE|OBJECTS|PG_BIN)$/;

/** Returns the part of a start that a backup keeps. Other settings can contain passwords and paths, so it keeps only their names. */
export function selectReach({ options: { bind, relayPort }, settings }: SavedStart): Reach {
  const { DAS_TLS, DAS_TLS_NAMES, ...others } = settings;
  const omitted = Object.keys(others).filter((name) => /^\w+$/.test(name) && !placeSettings.test(name));
  return { options: { bind, relayPort }, settings: { DAS_TLS, DAS_TLS_NAMES }, omitted };
}

/** Returns the step that starts a restored cluster so that its machines find it. Prints notes about what the backup lacks for that. */
export async function suggestStart(context: Context, home: string, reach: Reach | undefined): Promise<string> {
  if (reach === undefined)
    context.note('the backup has no address; if machines have joined, give das up the old --bind and DAS_TLS');
  else if (reach.omitted.length > 0)
    context.note(
      `the backup lacks the values of ${reach.omitted.map(nameSetting).join(', ')}; set them again for the first start`,
    );
  const { bind, relayPort } = reach?.options ?? {};
  const hasMoved = bind !== undefined && !(await isOwnAddress(bind));
  const { DAS_TLS: tls, DAS_TLS_NAMES: names } = reach?.settings ?? {};
  const variable = tls ? `DAS_TLS=${formatShellWords([tls])} ` : '';
  const flags = Object.entries({ '--bind': hasMoved ? 'ADDR' : bind, '--relay-port': relayPort }).flatMap(
    ([flag, value]) => (value === undefined ? [] : [flag, value]),
  );
  if (names) flags.push(...(toArguments('DAS_TLS_NAMES', names) ?? []));
  const start = `start the cluster with \`${variable}${formatHomeCommand(context, home, 'up', ...flags)}\``;
  if (!hasMoved) return start;
  return `this machine lacks the old address ${bind}, so ${start}, and run \`das join NEW_URL\` or \`das login NEW_URL\` on the other machines`;
}
