/**
 * A string or number type that the compiler distinguishes from other strings or numbers. For example, a job ID cannot be passed as a node
 * name.
 */
export type Brand<T, B extends string> = T & { readonly __brand: B };

/** Name of a node: `[A-Za-z0-9_-]{1,64}`. It is unique in the cluster and a valid token of a NATS subject. */
export type NodeId = Brand<string, 'NodeId'>;
/** ID of a job: `[A-Za-z0-9_-]{1,64}`. The node that accepts the submission creates it. */
export type JobId = Brand<string, 'JobId'>;
/**
 * ID of a part: `<kind>:<from>-<to>`. If the part repeats failed items, `~<tries>` follows. The ID is unique within one generation of the
 * job's items.
 */
export type PartId = Brand<string, 'PartId'>;

const token = /^[A-Za-z0-9_-]{1,64}$/;

/** @throws RangeError if the text is not a valid token of a NATS subject. */
export function parseNodeId(text: string): NodeId {
  return checkToken(text, 'node name') as NodeId;
}
/** @throws RangeError if the text is not a valid token of a NATS subject. */
export function parseJobId(text: string): JobId {
  return checkToken(text, 'job id') as JobId;
}

/**
 * Checks that the text is one token of a NATS subject. If a name contained a dot or a wildcard, messages would reach the wrong receivers.
 */
function checkToken(text: string, what: string): string {
  if (!token.test(text)) throw new RangeError(`not a ${what}: ${JSON.stringify(text.slice(0, 80))}`);
  return text;
}
