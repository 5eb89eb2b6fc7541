import { mkdirSync, readdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type JobAttempt, partIdSchema } from '@das/contracts';
import { type FileReply, type FileRequest, type PathFacts, fileReplySchema } from '@das/contracts/file-protocol';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { type WorkspaceManifest, ManifestFolder, toWorkspaceId } from '@das/local-workspaces';
import type { Submitter } from '../service/access-questions.js';
import { type FileCall, FileService, type FileServiceEvent } from '../service/file-service.js';
import { createManifest } from '@das/local-workspaces/testing';

/** Returns an attempt of the part that has only this item. */
export const ofItem = (item: number, attempt = 1): { readonly attempt: JobAttempt } => ({
  attempt: { generation: 1, part: partIdSchema.parse(`map:${item}-${item + 1}`), attempt },
});

/** A home with the project `p`, and its file services. Paths are relative to the home. */
export class ServedHome {
  readonly path = realpathSync(createTestFolder());
  readonly manifests = new ManifestFolder({ HOME: this.path });
  readonly clock = new FakeClock();
  readonly events: FileServiceEvent[] = [];
  readonly notes: string[] = [];
  readonly token = 'token-of-the-cluster';
  readonly grants = this.manifests.getGrants(toWorkspaceId(createManifest().key));
  service!: FileService;
  submitter: Submitter | undefined;
  /** The node for which the cluster knows an attempt. By default, it is the one that has asked last. */
  findNode: (attempt: JobAttempt) => Promise<string | undefined> = async () => this.#asking;
  /** The number of attempts in each question to the cluster. */
  readonly questions: number[] = [];
  #asking = '';
  #manifestText: string | undefined;
  manifest!: WorkspaceManifest;

  constructor() {
    mkdirSync(this.at('p'));
  }

  at(path: string): string {
    return join(this.path, path);
  }

  /** A text that begins with `-> ` makes a link. */
  write(files: Readonly<Record<string, string | Buffer>>): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(this.at(name)), { recursive: true });
      if (typeof content === 'string' && content.startsWith('-> '))
        symlinkSync(this.at(content.slice(3)), this.at(name));
      else writeFileSync(this.at(name), content);
    }
  }

  /** Returns all paths below a folder, also those of staged files. */
  listAll(folder = 'p'): string[] {
    return readdirSync(this.at(folder), { recursive: true, encoding: 'utf8' }).sort();
  }

  /** Starts a new service. It does not close the previous one. */
  async open({ variables, ...changes }: Partial<WorkspaceManifest> = {}): Promise<void> {
    const manifest = createManifest({ folder: this.at('p'), variables: { HOME: this.path, ...variables }, ...changes });
    const { manifests, clock } = this;
    // Another manifest is another job, which has its own grants.
    const text = JSON.stringify(manifest);
    if (text !== (this.#manifestText ?? text)) await this.grants.remove();
    this.#manifestText = text;
    // The service does not look for the client.
    if (await manifests.readManifest(toWorkspaceId(manifest.key))) await manifests.replace(manifest);
    else (await manifests.create(manifest, clock))();
    this.manifest = manifest;
    this.service = await FileService.open(manifest, {
      manifests,
      clock,
      findNodes: (attempts) => (this.questions.push(attempts.length), Promise.all(attempts.map(this.findNode))),
      submitter: this.submitter,
      tokens: [this.token],
      note: (message) => this.notes.push(message),
      onEvent: (event) => this.events.push(event),
    });
  }

  /** Also checks that the reply fits its schema. */
  async ask(request: FileRequest, call: Partial<FileCall> = {}): Promise<FileReply> {
    this.#asking = call.node ?? 'lab-2';
    return fileReplySchema.parse(await this.service.answer({ node: this.#asking, ...ofItem(0), request, ...call }));
  }

  begin(
    fields: Partial<Extract<FileRequest, { ask: 'begin' }>> = {},
    call: Partial<FileCall> = {},
  ): Promise<FileReply> {
    return this.ask({ ask: 'begin', changing: [], committed: [], paths: [], inputs: [], folders: [], ...fields }, call);
  }

  /** Sends the only step of a part, unless `fields` say otherwise. */
  end(
    fields: Partial<Extract<FileRequest, { ask: 'stage' | 'end' }>> = {},
    call: Partial<FileCall> = {},
  ): Promise<FileReply> {
    const content = fields.step ? undefined : Buffer.from('x');
    return this.ask({ ask: 'end', step: 0, content, changes: [], pieces: [], ...fields }, call);
  }

  async stat(path: string): Promise<PathFacts> {
    const reply = await this.ask({ ask: 'stat', paths: [this.at(path)] });
    if (reply.answer !== 'stat') throw new Error(JSON.stringify(reply));
    return reply.facts[0]!;
  }

  async getVersion(path: string): Promise<string> {
    return (await this.stat(path)).entry?.version ?? '0'.repeat(64);
  }

  /** Returns the text of an extent, the name of its error, or `refused: KIND`. */
  async read(path: string, { version = '', extent = 0 } = {}): Promise<string | undefined> {
    const extents = [{ path: this.at(path), version: version || (await this.getVersion(path)), extent }];
    const reply = await this.ask({ ask: 'read', extents });
    if (reply.answer !== 'read') throw new Error(JSON.stringify(reply));
    const { content, error, refusal } = reply.extents[0]!;
    return refusal ? `refused: ${refusal.kind}` : (error ?? Buffer.from(content!).toString());
  }
}
