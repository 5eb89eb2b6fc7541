import process from 'node:process';
import type { CopySettings, FileReply, FileRequest, JobAttempt } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import type { Proof } from '../core/proof.js';
import type { ProofFolder } from '../proofs/proof-folder.js';
import { readSalt } from '../proofs/salt.js';
import { removeStagedLeftovers } from '../proofs/staging-journal.js';
import { AttributeReader } from './attribute-reader.js';
import { describeJob } from './describe-job.js';
import { Inspector } from './inspector.js';
import { JobRules } from './job-rules.js';
import { ReadLog } from './read-log.js';
import { Reader } from './reader.js';
import { RefusalError, toRefusal } from './refusal.js';
import { Returns } from './returns.js';
import { sealSettings } from './sealing.js';
import { Writer } from './writer.js';

/** A node has sent its first request, which is not answered yet. */
export interface FileServiceEvent {
  readonly node: string;
  /** The places that the node can read and write: the project, and the folders that the job names. */
  readonly workFolders: readonly string[];
}

export interface FileServiceOptions {
  readonly proofs: ProofFolder;
  readonly onEvent?: ((event: FileServiceEvent) => void) | undefined;
  readonly clock?: Clock | undefined;
}

/** A request that has passed its schema, from an attempt that is live. */
export interface FileCall {
  readonly node: string;
  readonly attempt: JobAttempt;
  readonly request: FileRequest;
}

interface Handlers {
  readonly settings: CopySettings;
  readonly rules: JobRules;
  readonly reader: Reader;
  readonly attributes: AttributeReader;
  readonly writer: Writer;
}

/** Gives the nodes of one job what the path rules permit, and writes their changes (ADR 83). It trusts only the proof. */
export class FileService {
  readonly #servedBytes = new Map<string, number>();
  readonly #announced = new Set<string>();
  #handlers: Promise<Handlers> | undefined;
  #isClosed = false;

  private constructor(
    private readonly proof: Proof,
    private readonly options: FileServiceOptions,
    private readonly returns: Returns,
  ) {}

  /** Completes or deletes what killed services have left. All other work waits for the first request, which most jobs never get. @throws file system errors. */
  static async open(proof: Proof, options: FileServiceOptions): Promise<FileService> {
    const returns = new Returns(proof, options.proofs);
    await returns.completeAll();
    removeStagedLeftovers(options.proofs);
    return new FileService(proof, options, returns);
  }

  /** Never rejects: a failure becomes a refusal. Calls may overlap. */
  async answer(call: FileCall): Promise<FileReply> {
    try {
      const handlers = await this.#getHandlers();
      this.#announce(call.node, handlers);
      return await this.#dispatch(handlers, call);
    } catch (error) {
      return { answer: 'refused', refusal: toRefusal(error) };
    }
  }

  /** Returns how much content this service has sent to a node (bytes). */
  getServedBytes(node: string): number {
    return this.#servedBytes.get(node) ?? 0;
  }

  /** Waits for the changes that are being applied, and deletes all other staged files. Later changes are not accepted. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const handlers = await this.#handlers?.catch(() => undefined);
    await Promise.all([handlers?.writer.close(), handlers?.attributes.close()]);
  }

  /** After a failure, such as a full disk, the next request tries again. */
  #getHandlers(): Promise<Handlers> {
    return (this.#handlers ??= this.#prepare().catch((error: unknown) => {
      this.#handlers = undefined;
      throw error;
    }));
  }

  async #prepare(): Promise<Handlers> {
    const { proofs, clock = new SystemClock() } = this.options;
    const rules = await JobRules.open(this.proof, proofs);
    const inspector = new Inspector(rules, readSalt(proofs));
    return {
      settings: describeJob(this.proof),
      rules,
      reader: new Reader(inspector, new ReadLog(rules.grants)),
      attributes: new AttributeReader(inspector),
      writer: new Writer(inspector, proofs, clock, this.returns),
    };
  }

  #dispatch(handlers: Handlers, { node, attempt, request }: FileCall): FileReply | Promise<FileReply> {
    const caller = `${node} ${attempt.generation} ${attempt.part} ${attempt.attempt}`;
    handlers.rules.grantNewItems();
    switch (request.ask) {
      case 'describe':
        return describe(handlers.settings, request);
      case 'edition':
        return { answer: 'edition', edition: handlers.rules.markChanging(request.changing) };
      case 'stat':
        return handlers.reader.stat(request);
      case 'list':
        return handlers.reader.list(request, caller, node);
      case 'attributes':
        return handlers.attributes.read(request);
      case 'read': {
        const { reply, bytes } = handlers.reader.read(request, node);
        this.#servedBytes.set(node, this.getServedBytes(node) + bytes);
        return reply;
      }
      case 'recover':
        return this.returns.recover(attempt, request);
      case 'save':
      case 'stage':
      case 'apply':
        return this.#isClosed ? { answer: 'restart' } : handlers.writer.answer(caller, attempt, request);
    }
  }

  /** A node can skip `describe`, so every kind of request counts. */
  #announce(node: string, { rules: { workFolders } }: Handlers): void {
    if (!this.#announced.has(node)) this.options.onEvent?.({ node, workFolders });
    this.#announced.add(node);
  }
}

function describe(settings: CopySettings, { arch, publicKey }: Extract<FileRequest, { ask: 'describe' }>): FileReply {
  if (arch !== process.arch)
    throw new RefusalError({ kind: 'unsupported', detail: `needs the processor ${process.arch}` });
  return { answer: 'describe', ...sealSettings(settings, publicKey) };
}
