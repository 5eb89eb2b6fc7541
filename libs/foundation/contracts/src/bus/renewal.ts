import { renewalRequestSchema, sealedCredentialSchema } from '../access/renewal.js';
import { aboutSender } from '../access/senders.js';
import { defineOperation } from '../operation.js';

/**
 * Issues a new credential with the same keys and role. The signature identifies the node even if the broker does not.
 * @throws Fault UNAUTHORIZED if the node is unknown or was removed; NODE_MISMATCH if its clock is wrong.
 */
export const renewCredential = defineOperation(
  'authority.renew',
  renewalRequestSchema,
  sealedCredentialSchema,
  aboutSender,
);

/** Like {@link renewCredential}. A control node sends it for a node that cannot use the bus. */
export const forwardRenewal = defineOperation('authority.renew-for', renewalRequestSchema, sealedCredentialSchema);
