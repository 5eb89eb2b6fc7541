/* A program in another language writes no proof itself. It starts `das keep-proofs`, and sends one request per line (ADR 87). */
import { createInterface } from 'node:readline';
import { getErrorMessage, succeeds, tryOr } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { resolveEndpoint } from '@das/supervisor';
import {
  ItemPaths,
  type Proof,
  ProofFolder,
  type ProofRequest,
  createWorkspaceKey,
  endProof,
  proofRequestSchema,
  readPlace,
  toWorkspaceId,
} from '@das/workspace';
import { CliClient } from '../client/cli-client.js';
import type { Context } from '../context.js';
import { isPrivateCluster } from '../modes/serving/background.js';
import { tidyJobs } from '../modes/tidy.js';

/** Time after the submission at which the file service of a job starts (ms). A shorter job pays nothing for it. */
const serveAfterMs = 500;

/** A proof of the program. The job of a session ends with the program. */
interface Kept {
  readonly proof: Proof;
  readonly isSession: boolean;
  readonly paths: ItemPaths;
  readonly stop: AbortController;
  /** The file service, and the check of the user's other proofs. Both start when the proof gets its job. */
  work?: Promise<unknown>;
}

/** `das keep-proofs`: writes the proofs of a program, and serves the files of its jobs. It outlives the program if a job does. */
export async function keepProofs(context: Context): Promise<void> {
  const { io } = context;
  const writer = new ProofWriter(context);
  const lines = createInterface({ input: io.stdin });
  const removeListener = io.onInterrupt(() => {
    writer.stopServices();
    lines.close();
  });
  const answering = new Set<Promise<unknown>>();
  for await (const line of lines) {
    if (line === '') continue;
    const answer = answerLine(writer, line)
      .then((reply) => succeeds(io.out(`${JSON.stringify(reply)}\n`)))
      .finally(() => answering.delete(answer));
    answering.add(answer);
  }
  await Promise.all(answering);
  // A program that was killed has not sent this request.
  await writer.leave();
  await writer.waitForServices();
  removeListener();
}

async function answerLine(writer: ProofWriter, line: string): Promise<object> {
  // The message of a syntax error would quote the line, which contains secrets.
  const sent = tryOr(() => JSON.parse(line) as { readonly number?: unknown } | undefined, undefined);
  try {
    return { number: sent?.number, ...(await writer.answer(proofRequestSchema.parse(sent))) };
  } catch (error) {
    return { number: sent?.number, error: getErrorMessage(error) };
  }
}

class ProofWriter {
  readonly #proofs: ProofFolder;
  /** The proofs by their keys. */
  readonly #kept = new Map<string, Kept>();
  /** The latest write of a proof. */
  #writing: Promise<unknown> = Promise.resolve();
  #leaving: Promise<{ readonly isServing: boolean }> | undefined;

  constructor(private readonly context: Context) {
    this.#proofs = new ProofFolder(context.io.env);
  }

  /** Returns the fields of the reply. @throws file system errors. */
  answer(request: ProofRequest): Promise<object | void> {
    // After Ctrl-C, a program cleans up without waiting for its last reply. The clean-up must not overtake a write.
    const answer = this.#writing.then(() => this.#perform(request));
    if (request.action === 'create' || request.action === 'bind') this.#writing = succeeds(answer);
    return answer;
  }

  /** Erases the variables that no job needs. The other jobs keep their file service, if other machines can take part. */
  leave(): Promise<{ readonly isServing: boolean }> {
    return (this.#leaving ??= this.#leave());
  }

  stopServices(): void {
    for (const { stop } of this.#kept.values()) stop.abort();
  }

  async waitForServices(): Promise<void> {
    for (const { work } of this.#kept.values()) await work;
  }

  async #perform(request: ProofRequest): Promise<object | void> {
    if (request.action === 'create') return this.#create(request);
    if (request.action === 'leave') return this.#removeUnbound().then(() => this.leave());
    const kept = this.#kept.get(request.key);
    if (kept === undefined) return;
    if (request.action === 'grant') return kept.paths.add(request.texts);
    return request.action === 'bind' ? this.#bind(kept, request.job) : this.#release(kept, request.action);
  }

  async #create({ fields, isSession }: Extract<ProofRequest, { action: 'create' }>): Promise<{ readonly key: string }> {
    const proof = { ...fields, key: createWorkspaceKey(), place: await readPlace(fields.folder) };
    await this.#proofs.create(proof);
    const paths = new ItemPaths(proof, this.#proofs.getGrants(toWorkspaceId(proof.key)));
    this.#kept.set(proof.key, { proof, isSession, paths, stop: new AbortController() });
    return { key: proof.key };
  }

  async #bind(kept: Kept, job: string): Promise<void> {
    await this.#proofs.replace({ ...kept.proof, job });
    kept.work = Promise.all([this.#serve(kept, job), succeeds(this.#tidyOthers(kept.proof))]);
  }

  async #tidyOthers(proof: Proof): Promise<void> {
    await tidyJobs(await this.#createClient(), this.#proofs, proof, toWorkspaceId(proof.key));
  }

  async #serve({ proof, stop }: Kept, job: string): Promise<void> {
    await sleep(this.context.clock, serveAfterMs, stop.signal);
    if (stop.signal.aborted) return;
    try {
      await (await import('./serve-files.js')).serveWorkspace(this.context, job, toWorkspaceId(proof.key), stop);
    } catch (error) {
      if (stop.signal.aborted) return;
      const remedy = `To serve them again, run \`das results ${job}\``;
      this.context.note(`other machines get no more files: ${getErrorMessage(error)}. ${remedy}`);
    }
  }

  /** The service first completes the changes that it has begun, because they need the proof. */
  async #release({ proof, stop, work }: Kept, action: 'end' | 'remove'): Promise<void> {
    const id = toWorkspaceId(proof.key);
    stop.abort();
    await work;
    await (action === 'end' ? endProof(this.#proofs, id) : this.#proofs.remove(id));
    this.#kept.delete(proof.key);
  }

  /** A program cannot remove a proof if Ctrl-C came before its key. Such a proof has no job. */
  async #removeUnbound(): Promise<void> {
    for (const kept of this.#kept.values()) if (kept.work === undefined) await this.#release(kept, 'remove');
  }

  async #leave(): Promise<{ readonly isServing: boolean }> {
    for (const kept of this.#kept.values()) if (kept.isSession) await this.#release(kept, 'remove');
    const [first] = this.#kept.values();
    if (first === undefined) return { isServing: false };
    const client = await this.#createClient();
    await succeeds(tidyJobs(client, this.#proofs, first.proof));
    const open = await Promise.all([...this.#kept.keys()].map((key) => this.#proofs.readProof(toWorkspaceId(key))));
    const isServing = open.some(Boolean) && !(await isPrivateCluster(this.context, client));
    if (!isServing) this.stopServices();
    return { isServing };
  }

  /** The program reports outages itself, so this client has no notes. */
  async #createClient(): Promise<CliClient> {
    const { options, io, clock } = this.context;
    return new CliClient(await resolveEndpoint(options, io), clock);
  }
}
