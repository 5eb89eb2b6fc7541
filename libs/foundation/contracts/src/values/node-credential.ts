import { z } from 'zod';

/**
 * The rights of a node on the message bus. A `worker` only runs parts. A `control` node also accepts jobs and can lead. An `authority` node
 * is a control node that reads `authority.json`, and can connect to the database.
 */
export const nodeRoleSchema = z.enum(['worker', 'control', 'authority']);
export type NodeRole = z.infer<typeof nodeRoleSchema>;

export const natsKeySchema = z
  .string()
  .regex(/^U[A-Z2-7]{55}$/)
  .describe('public NATS key');

/** The name in the certificate of the NATS server. Nodes verify this name, whatever the address of the server is. */
export const busTlsName = 'bus.das.internal';

/** The content of DAS_CREDENTIAL_FILE: all that a node needs to prove its identity. Keys and certificates are PEM. */
export const nodeCredentialSchema = z.object({
  name: z.string(),
  role: nodeRoleSchema,
  /** Times in ms since 1970. */
  issuedAt: z.number(),
  expiresAt: z.number(),
  /** The certificate of the cluster's CA. */
  ca: z.string(),
  /** The private key of the node. It also identifies the node to the authority if the broker is not NATS. */
  natsSeed: z.string(),
  /** Omitted if the broker does not know the authority: MQTT, or a NATS server with a shared token. */
  natsJwt: z.string().optional(),
  /** The shared token of a broker that does not know the authority. */
  busToken: z.string().optional(),
  /** Encrypts the variables of jobs. */
  variablesKey: z.string(),
  /** The identity of the REST and gRPC servers. Workers have none. */
  tls: z.object({ key: z.string(), certificate: z.string() }).optional(),
});
export type NodeCredential = z.infer<typeof nodeCredentialSchema>;

/** A credential as the authority issues it: without the private keys, which only the node has. */
export const issuedCredentialSchema = nodeCredentialSchema
  .omit({ natsSeed: true, tls: true })
  .extend({ certificate: z.string().optional() });
export type IssuedCredential = z.infer<typeof issuedCredentialSchema>;
