// The part of a start that a backup keeps, and the start of a restored cluster.
import { type SavedStart, updateHomeRecord } from '@das/cluster-home';
import { formatShellWords } from '@das/kernel';
import { type Manifest, type NetworkSettings, keptSettings } from '@das/store-core/maintenance';
import type { Context } from '../../context.js';
import { nameSetting, selectSettings, toArguments } from '../../core/saved-start.js';
import { formatHomeCommand } from '../../output/cluster/command-lines.js';
import { withNodeSettings } from '../up/node-settings.js';
import { isOwnAddress } from '../up/up-checks.js';

/** The settings that a restore takes from its own environment, because they belong to the new machine. */
const placeSettings = /^DAS_(DATABASE_URL|DATABASE_URL_FILE|OBJECTS|PG_BIN)$/;
const addressSettings = ['DAS_METRICS_BIND', 'DAS_GOSSIP_BIND'] as const;

const selectPlaces = (context: Context) =>
  Object.fromEntries(Object.entries(withNodeSettings(context).io.env).filter(([name]) => placeSettings.test(name)));

/** Returns the part of a start that a backup keeps. Other settings can contain passwords and paths, so it keeps only their names. */
export function selectNetworkSettings({ options: { bind, relayPort }, settings }: SavedStart): NetworkSettings {
  const kept = Object.entries(settings).filter(([name]) => keptSettings.includes(name));
  const omitted = Object.keys(settings).filter(
    (name) => /^\w+$/.test(name) && !placeSettings.test(name) && !keptSettings.includes(name),
  );
  return { options: { bind, relayPort }, settings: Object.fromEntries(kept), omitted };
}

/** Moves the addresses that this machine lacks to the omitted settings, because no node could listen on them. */
export async function omitForeignAddresses(reach: NetworkSettings): Promise<NetworkSettings> {
  const settings = { ...reach.settings };
  const omitted = [...reach.omitted];
  for (const name of addressSettings) {
    const address = settings[name];
    if (address === undefined || (await isOwnAddress(address))) continue;
    settings[name] = undefined;
    omitted.push(name);
  }
  return { ...reach, settings, omitted };
}

/** Saves the address and the ports of the old cluster for the next `das up`, and returns that step. */
export async function saveRestoredStart(context: Context, home: string, manifest: Manifest): Promise<string> {
  const { natsPort, restPorts } = manifest;
  const reach = manifest.reach && (await omitForeignAddresses(manifest.reach));
  const settings = selectSettings({ ...reach?.settings, ...selectPlaces(context) });
  await updateHomeRecord(home, { natsPort, restPorts, up: { options: reach?.options ?? {}, settings } });
  return suggestStart(context, home, reach);
}

/** Saves a start that no other machine reaches and that runs no item, and returns that step. */
export async function saveTrialStart(context: Context, home: string): Promise<string> {
  const settings = selectSettings({ ...selectPlaces(context), DAS_SLOTS: '0' });
  await updateHomeRecord(home, { up: { options: {}, settings } });
  return `start the copy with \`${formatHomeCommand(context, home, 'up', '--slots', '0')}\``;
}

/** Returns the step that starts a restored cluster so that its machines find it. Prints notes about what the backup lacks for that. */
export async function suggestStart(
  context: Context,
  home: string,
  reach: NetworkSettings | undefined,
): Promise<string> {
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
