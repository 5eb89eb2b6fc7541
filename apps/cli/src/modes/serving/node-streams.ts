import { join } from 'node:path';
import { type FilePollReply, type JobAttempt, api, formatList } from '@das/contracts';
import { toOneLine, tryOr, listAncestors, shortenPath } from '@das/kernel';
import { FolderObjectStorage } from '@das/objects/local';
import { dialUpgrade, sleep } from '@das/platform/basics';
import { dialSession } from '@das/ssh/session';
import {
  type CommandRenderer,
  FileService,
  StreamKey,
  StreamServer,
  offerSession,
  toFallbackReply,
} from '@das/file-service';
import { type WorkspaceManifest, markAnnounced } from '@das/local-workspaces';
import { formatMachines } from '../../core/status/share-lines.js';
import { type ServedJob, isFinalError, retryMs } from './served-job.js';
import { createSubmitter } from './submitter.js';

type Offer = FilePollReply['offers'][number];

/** The streams of one file service, one for each node. The service opens for the first of them, which most jobs never get. */
export class NodeStreams {
  readonly #key = new StreamKey();
  readonly #streams = new Map<string, StreamServer>();
  readonly #dialing = new Map<string, AbortController>();
  readonly #stopped = new AbortController();
  readonly #noted = new Set<string>();
  #hasAnnounced = false;
  #service: Promise<FileService> | undefined;

  constructor(private readonly served: ServedJob) {}

  get publicKey(): string {
    return this.#key.publicKey;
  }

  /** Dials the rendezvous, and replaces the stream of the node. Never rejects: after a failure, the node retries. */
  async open({ node, target, publicKey }: Offer): Promise<void> {
    const { client } = this.served;
    const dialing = new AbortController();
    this.#dialing.get(node)?.abort();
    this.#dialing.set(node, dialing);
    const opening = this.#openService();
    const socket = await dialUpgrade(`${client.current}${target}`, dialing.signal).catch(() => undefined);
    dialing.signal.addEventListener('abort', () => socket?.destroy());
    const secured = socket && (await this.#key.secure(socket, publicKey, 'service').catch(() => undefined));
    const answer = await opening;
    if (secured === undefined || dialing.signal.aborted) return void secured?.destroy();
    const stream = new StreamServer(secured, client.clock, (call) => answer({ ...call, node }));
    this.#streams.set(node, stream);
    void offerSession(secured, (socketName) => dialSession(this.served.getHome(), node, socketName)).then(
      (session) => session && stream.moveTo(session),
      () => undefined,
    );
    const violation = await stream.closed;
    if (violation !== undefined) this.#noteViolation(node, violation);
  }

  /** Closes the streams first, because guesses would keep the process alive. Deletes the changes that no node has applied. @throws file system errors. */
  async close(): Promise<void> {
    for (const stream of this.#streams.values()) stream.close();
    for (const one of [this.#stopped, ...this.#dialing.values()]) one.abort();
    await (await this.#service?.catch(() => undefined))?.close();
  }

  /** After a failure, such as a full disk, the stream refuses all requests, and the next one tries again. */
  async #openService(): Promise<FileService['answer']> {
    const { manifest, manifests, client, note } = this.served;
    const findNodes = (attempts: JobAttempt[]) => this.#findNodes(attempts);
    try {
      const service = await (this.#service ??= FileService.open(manifest, {
        manifests,
        clock: client.clock,
        onEvent: ({ node, workFolders }) => this.#announce(node, workFolders),
        findNodes,
        openRenderer: (areFiles) => openRenderer(manifest, areFiles),
        note,
        submitter: createSubmitter(this.served),
        tokens: this.served.listTokens(),
        storage: tryOr(() => new FolderObjectStorage(join(this.served.getHome(), 'objects')), undefined),
      }));
      return (call) => service.answer(call);
    } catch (error) {
      this.#service = undefined;
      return () => toFallbackReply(error);
    }
  }

  /** A job gets one note for all its machines, and only if a machine or the folders are new. */
  #announce(node: string, folders: readonly string[]): void {
    const { manifest, manifests, note, announcedHosts } = this.served;
    if (announcedHosts === undefined) return;
    const nodes = [...new Set([...announcedHosts, node])];
    if (!markAnnounced(manifests, { cluster: manifest.cluster, nodes, folders }) || this.#hasAnnounced) return;
    this.#hasAnnounced = true;
    note(formatTrustNote(nodes, folders, manifests.home, manifest.transfer === undefined));
  }

  /** Outlasts an outage, because the node would otherwise lose the work of its part. */
  async #findNodes(attempts: JobAttempt[]): Promise<(string | null)[]> {
    const { client, job } = this.served;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        return (await client.call(api.findAttemptNodes, { job, attempts }, { signal })).nodes;
      } catch (error) {
        if (isFinalError(error)) break;
        await sleep(client.clock, retryMs, signal);
      }
    }
    return [];
  }

  #noteViolation(node: string, violation: string): void {
    if (!this.#noted.has(node))
      this.served.note(
        `the stream to ${node} was closed, because ${violation}. Install one version of das on both machines`,
      );
    this.#noted.add(node);
  }
}

/** A program that is a file runs from its copy, so only its arguments count. */
async function openRenderer(
  { code, shellText = 'program' }: WorkspaceManifest,
  inputFiles: boolean,
): Promise<CommandRenderer> {
  const { createItemRenderer } = await import('../../core/items/render-item.js');
  return createItemRenderer({ run: 'shell', ...code.command, text: shellText, inputFiles });
}

/** `--files` can grant many folders, which would hide the message. */
const foldersShownMax = 3;

/**
 * Returns the note about the access of machines. Its first sentence fits a terminal for usual names. A job that permits the programs of
 * hosts has further notes, and normally sends no software. So only other jobs get the second sentence.
 */
export function formatTrustNote(
  nodes: readonly string[],
  workFolders: readonly string[],
  home: string,
  sendsSoftware: boolean,
): string {
  const all = new Set(workFolders);
  const outermost = workFolders.filter((path) => !listAncestors(path).some((one) => one !== path && all.has(one)));
  const folders = outermost.map((path) => toOneLine(shortenPath(path, home)));
  const writable = formatList([...new Set([...folders, '/tmp'])], foldersShownMax);
  const access = `${formatMachines(nodes)} can read job files and variables, and write in ${writable}`;
  if (!sendsSoftware) return access;
  return `${access}. Your software, common settings and public files are readable too, so use only machines that you trust`;
}
