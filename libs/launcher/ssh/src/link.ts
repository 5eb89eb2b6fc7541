/*
 * The link between the supervisor and the node of a host: HTTP/2 (RFC 9113) on the standard streams of ssh. The host is the client.
 * `/bus` and `/api` are tunnels. `/enrol` and `/report` have a body of JSON. The host requests `/order` at once,
 * and the supervisor replies when it has one. Pings only show that the other side is there.
 */
import type { Http2Session, Settings } from 'node:http2';
import type { Readable } from 'node:stream';
import { joinRequestSchema } from '@das/contracts';
import { z } from 'zod';

export type LinkPath = '/bus' | '/api' | '/enrol' | '/report' | '/order';

/** A larger window of a stream would let a transfer of files delay the bus on a slow network. */
export const linkSettings: Settings = { initialWindowSize: 1 << 20, maxConcurrentStreams: 256, enablePush: false };
const sessionWindowBytes = 16 << 20;
/** Without this, one stream that is not read would stop the others. */
export const widenWindow = (session: Http2Session): void => session.setLocalWindowSize(sessionWindowBytes);

export const pingEveryMs = 5_000;

/** The reply to `/order`. Unlike GOAWAY, `stop` lets the node open the tunnels that it needs to leave in order. */
export const orderSchema = z.object({
  kind: z.literal('stop'),
  finishesItems: z.boolean().optional().describe('running items may finish, as long as the link is open'),
});
export type Order = z.infer<typeof orderSchema>;

/** The node restarts if its plan changes. */
export const planSchema = z.object({
  name: z.string(),
  slots: z.int().optional(),
  programs: z.array(z.string()),
  setupDigest: z.string().optional().describe('of DAS_SSH_SETUP, which may contain a secret'),
  idleMs: z.int().describe('time for which an idle node waits for a link'),
});
export type Plan = z.infer<typeof planSchema>;

/** A host chooses neither its name nor its jobs, and never sees an invitation. */
export const enrolmentSchema = z.object({
  natsKey: joinRequestSchema.shape.natsKey,
  clock: joinRequestSchema.shape.clock,
  permit: joinRequestSchema.shape.permit.pick({ slots: true, labels: true }),
});
export type Enrolment = z.infer<typeof enrolmentSchema>;
/** The status of the reply to an enrolment with the key of a removed node. */
export const newKeyStatus = 409;

const sentence = z.string().max(4_000);
/** The kinds of jobs that a ready host can run. */
export const offerFields = {
  hasSandbox: z.boolean().optional(),
  mountObstacle: z
    .object({ reason: z.string(), remedy: z.string().optional(), command: z.string().optional() })
    .optional(),
};
export const reportSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('ready'), slots: z.int().min(0), ...offerFields }),
  z.object({ kind: z.literal('failed'), cause: sentence, hint: sentence.optional() }),
]);
export type Report = z.infer<typeof reportSchema>;

const bodyBytesMax = 32 * 1_024;

/** Reads a body of JSON, and leaves the stream open for a reply. @throws Error if the body is too long, invalid or incomplete. */
export async function readBody<T>(stream: Readable, schema: z.ZodType<T>): Promise<T> {
  let body = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    body = Buffer.concat([body, chunk as Buffer]);
    if (body.length > bodyBytesMax) throw new Error(`a message has more than ${bodyBytesMax} bytes`);
  }
  return schema.parse(JSON.parse(body.toString()));
}
