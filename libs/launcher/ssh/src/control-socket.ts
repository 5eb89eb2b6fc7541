/* The messages on the control socket of the supervisor, as lines of JSON. Only the owner of the home can connect. */
import { closeSync, openSync } from 'node:fs';
import { type Socket, connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { toDescriptorPath, tryOr } from '@das/kernel';
import { z } from 'zod';
import { hostStates } from './core/host-rules.js';
import { targetsMax } from './core/targets.js';
import { offerFields } from './link.js';

const text = z.string().max(8_192);

const hostViewSchema = z.object({
  name: z.string(),
  login: z.string(),
  isSaved: z.boolean(),
  state: z.enum(hostStates).describe('lost: the supervisor connects again by itself; failed: only for a command'),
  step: z.string().optional().describe('a step of the preparation that can take long'),
  isUpload: z.boolean().optional().describe('set if the step sends a program to the host'),
  isSlow: z.boolean().optional().describe('set once the step has taken long'),
  obstacle: z.object({ cause: z.string(), hint: z.string().optional() }).optional(),
  slots: z.int().optional(),
  mayLackMount: z.boolean().optional(),
  ...offerFields,
  warnings: z.array(z.string()),
});
/** The state of a host. Its texts can come from that host. */
export type HostView = z.infer<typeof hostViewSchema>;

/** The command on whose behalf `ssh` runs. */
const callerSchema = z.object({
  env: z.record(z.string(), z.string()),
  cwd: z.string(),
  canAsk: z.boolean(),
});
export type Caller = z.infer<typeof callerSchema>;

const masterSchema = z.object({
  program: z.string().describe('ssh'),
  path: z.string().describe('the ControlPath of the connection'),
  folder: z.string().describe('the private folder of the node, as the host has named it'),
});
/** The connection to a host, on which other processes can open sessions. */
export type Master = z.infer<typeof masterSchema>;

export const requestSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('connect'),
    caller: callerSchema,
    targets: z
      .array(z.object({ login: text, slots: z.int().optional() }))
      .max(targetsMax)
      .readonly(),
    names: z.array(text).readonly().describe('the hosts of an earlier job'),
    saves: z.boolean().describe('whether the targets serve all jobs; otherwise, the saved hosts connect too'),
  }),
  z.object({ kind: z.literal('remove'), caller: callerSchema, name: text }),
  z.object({ kind: z.literal('list') }),
  z.object({ kind: z.literal('master'), name: text }),
  z.object({ kind: z.literal('ask'), ticket: text, text, style: text.optional() }).describe('from scripts/askpass.mjs'),
  z.object({ kind: z.literal('answer'), id: z.int(), text: text.optional() }),
]);
export type Request = z.infer<typeof requestSchema>;

const promptSchema = z.object({
  kind: z.literal('prompt'),
  id: z.int(),
  host: z.string(),
  text: z.string(),
  style: z.string().optional().describe('SSH_ASKPASS_PROMPT: confirm, or none for a notice without an answer'),
});
export type Prompt = z.infer<typeof promptSchema>;

export const replySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('hosts'), hosts: z.array(hostViewSchema).describe('the targets come first') }),
  promptSchema,
  z.object({ kind: z.literal('master'), master: masterSchema.optional() }),
  z.object({ kind: z.literal('withdrawn'), id: z.int() }),
  z.object({ kind: z.literal('answer'), text: z.string() }),
  z.object({ kind: z.literal('removed'), warnings: z.array(z.string()), hasFiles: z.boolean() }),
  z.object({ kind: z.literal('error'), message: z.string() }),
]);
export type Reply = z.infer<typeof replySchema>;

/** Returns the private folder in which the supervisor of a home keeps its hosts, its uploads and its control socket. */
export const getSshFolder = (home: string): string => join(home, 'ssh');

/** Returns a path of the control socket that fits into 107 bytes. It is valid until `close`. @throws Error of the file system. */
export function openSocketPath(home: string): { readonly path: string; close(): void } {
  const folder = openSync(getSshFolder(home), 'r');
  return { path: `${toDescriptorPath(folder)}/control`, close: () => closeSync(folder) };
}

/** Returns a connection to the control socket, or undefined if no supervisor listens. */
export async function dialControl(home: string): Promise<Socket | undefined> {
  const place = tryOr(() => openSocketPath(home), undefined);
  if (place === undefined) return undefined;
  return new Promise<Socket | undefined>((resolve) => {
    const socket = connect(place.path, () => resolve(socket)).on('error', () => resolve(undefined));
  }).finally(() => place.close());
}

/** Calls `onMessage` for each line. An invalid line closes the socket. Returns the function that sends a message. */
export function exchangeLines<In>(
  socket: Socket,
  schema: z.ZodType<In>,
  onMessage: (message: In) => void,
): (message: object) => void {
  createInterface({ input: socket })
    .on('error', () => socket.destroy())
    .on('line', (line) => {
      const message = tryOr(() => schema.parse(JSON.parse(line)), undefined);
      if (message === undefined) socket.destroy();
      else onMessage(message);
    });
  return (message) => void (socket.writable && socket.write(`${JSON.stringify(message)}\n`));
}
