import { Fault, type GossipKey, type KeyChange, type KeysView } from '@das/contracts';

type NodeKeys = KeysView['nodes'][number];

/** Returns the key with this fingerprint, or undefined if `keys` does not contain it. */
const findKey = (keys: readonly GossipKey[], fingerprint: string): GossipKey | undefined =>
  keys.find((key) => key.fingerprint === fingerprint);

/**
 * Checks whether a step of a key rotation is safe, based on the keys of all available members. After an unsafe step, some members could not
 * decrypt the messages of others. With `foreign: 'changed'`, the user confirms that the keys of foreign members were already changed. These
 * members are then not checked.
 * @throws Fault GOSSIP_KEY_NOT_INSTALLED or GOSSIP_KEY_IN_USE with the names of the nodes. The keys are then unchanged.
 */
export function checkKeyChange(
  { action, foreign }: Pick<KeyChange, 'action' | 'foreign'>,
  fingerprint: string,
  nodes: readonly NodeKeys[],
): void {
  const asked = foreign === 'changed' ? nodes.filter(({ outcome }) => outcome !== 'foreign') : nodes;
  if (action === 'use') {
    const lacking = asked.filter(({ keys }) => findKey(keys, fingerprint) === undefined);
    if (lacking.length > 0) throw createNotInstalledFault(fingerprint, lacking);
  }
  if (action === 'remove') {
    const using = asked.filter(({ keys }) => findKey(keys, fingerprint)?.primary === true);
    if (using.length > 0) throw createInUseFault(`key ${fingerprint} encrypts on`, using);
    // Unreachable and foreign members do not report their keys. They may still encrypt with the key that the user wants to remove.
    const unknown = asked.filter(({ outcome }) => outcome === 'unreachable' || outcome === 'foreign');
    if (unknown.length > 0) throw createInUseFault(`key ${fingerprint} may still encrypt on`, unknown);
  }
}

const describeOutcome = (outcome: NodeKeys['outcome']): string =>
  outcome === 'unreachable' ? ' (no reply)' : outcome === 'foreign' ? ' (foreign)' : '';
const listNames = (nodes: readonly NodeKeys[]): string =>
  nodes.map(({ node, outcome }) => `${node}${describeOutcome(outcome)}`).join(', ');

const goneHint = 'if a node has shut down permanently, wait until das nodes --wide shows it as dead or left';
/** Returns the part of an error's hint that says how to continue if some members are foreign. */
const formatForeignHint = (nodes: readonly NodeKeys[]): string =>
  nodes.some(({ outcome }) => outcome === 'foreign')
    ? '; after you have changed the keys of the foreign members with their own tools, confirm it with --foreign-changed ' +
      '("foreign":"changed")'
    : '';

function createNotInstalledFault(fingerprint: string, nodes: readonly NodeKeys[]): Fault {
  return new Fault(
    'GOSSIP_KEY_NOT_INSTALLED',
    `key ${fingerprint} is not known to be installed on ${listNames(nodes)}`,
    {
      field: 'key',
      hint: `install it first with das cluster rotate-keys gossip install; ${goneHint}${formatForeignHint(nodes)}`,
    },
  );
}

function createInUseFault(what: string, nodes: readonly NodeKeys[]): Fault {
  return new Fault('GOSSIP_KEY_IN_USE', `${what} ${listNames(nodes)}`, {
    field: 'key',
    hint: `select another key first with das cluster rotate-keys gossip use; ${goneHint}${formatForeignHint(nodes)}`,
  });
}
