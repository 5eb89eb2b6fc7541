import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import {
  Fault,
  type Functions,
  type Language,
  type ReplyOf,
  type RequestOf,
  type StoredObject,
  inspectScript,
  limits,
  defaultLanguage,
  hasTrait,
  runtimes,
} from '@das/contracts';
import { type FieldUse, findWordFields } from '@das/contracts/parallel';
import { type Clock, type NodeId, getErrorMessage } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import pLimit from 'p-limit';
import { NODE_ID, CLOCK, BUS, LOGGER, type Logger } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import { NodesService } from '../../cluster/nodes.service.js';
import { apiLimits } from '../../shared/config.js';
import { listCommandFunctions } from '../command.js';
import { type FailedRequests, findFirstSuccess } from './first-success.js';
import { type ParamsSchema, toParamsSchema } from '../params.js';
import type { CheckedSubmission } from '../checked-submission.js';

type Request = RequestOf<typeof inspectScript>;
type Reply = ReplyOf<typeof inspectScript>;
type Parsed = { readonly reply: Reply; readonly isPrivate: boolean };
type Readers = Parameters<NodesService['listCodeReaders']>[0];

/** The properties of a script without syntax errors. */
interface Inspected {
  readonly functions: Functions;
  /** The file that defines the functions. */
  readonly entry: string;
  readonly language: Language;
  /** The parameters that the script describes. */
  readonly params?: ParamsSchema | undefined;
  readonly notes?: readonly string[] | undefined;
  readonly fieldUses?: readonly FieldUse[] | undefined;
}

/**
 * Sends scripts to an executor, which parses them without running them. Asks the executor of this node first, which has received the
 * script anyway, and then the nodes of the job's placement. Caches the results of the latest scripts by digest.
 */
@Injectable()
export class ScriptsService {
  readonly #known = new LRUCache<string, Inspected>({ max: apiLimits.inspectedScriptsMax });
  /** Simultaneous submissions of the same new code wait for one parse. */
  readonly #parsing = new Map<string, Promise<Parsed>>();
  readonly #parses = pLimit(apiLimits.parsesMax);

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(NodesService) private readonly nodes: Pick<NodesService, 'listCodeReaders'>,
  ) {}

  /**
   * Returns the functions that a script defines. `encoded` is the stored copy of its bundle.
   * @throws Fault SCRIPT_SYNTAX with line and text; SERVICE_UNAVAILABLE if no executor replies.
   */
  async inspect(submission: CheckedSubmission, encoded?: StoredObject): Promise<Inspected> {
    const { code, command, venv, placement, hosts } = submission;
    const workspace = command === undefined ? submission.workspace : undefined;
    // For a workspace job, the version of the node's own Python does not matter.
    const python = workspace === undefined ? submission.python : undefined;
    const { language, filename, text, entry } = code;
    // The bundle of a command contains only files that the command uses.
    const bundle = command === undefined ? code.bundle : undefined;
    // Only the text of a shell command can be checked before it runs. Other programs cannot be checked.
    if (command !== undefined && command.run !== 'shell')
      return {
        functions: listCommandFunctions(submission),
        entry: filename,
        language: 'command',
        fieldUses: findWordFields(command.words),
      };
    const about = bundle === undefined ? [filename, text] : [bundle, entry ?? ''];
    // The reply of a node must not affect a job that is placed on other nodes.
    const where = JSON.stringify([venv, python, placement, hosts]);
    const digest = sha256Hex([bundle === undefined ? 'text' : 'bundle', language ?? '', where, ...about].join('\n'));
    const known = this.#known.get(digest);
    if (known !== undefined && (workspace === undefined || isComplete(known, text))) return known;
    const source = {
      language,
      filename,
      codeText: text,
      bundle,
      encoded: bundle === undefined ? undefined : encoded,
      entry,
      submittedFrom: submission.workspace?.id,
    };
    const key = `${digest} ${source.submittedFrom}`;
    const { reply, isPrivate } = await this.#parsing.getOrInsertComputed(key, () =>
      this.parseFor(workspace?.id, { ...source, venv, python }, { placement, hosts }).finally(() =>
        this.#parsing.delete(key),
      ),
    );
    const found = { entry: reply.entry ?? filename, language: reply.language ?? language ?? defaultLanguage };
    if (reply.fault !== undefined) throw createSyntaxFault(found, bundle !== undefined, reply.fault);
    if (reply.functions === undefined)
      throw new Fault('SERVICE_UNAVAILABLE', 'the executor could not parse the script');
    const params = reply.params && toParamsSchema(found.entry, reply.params);
    const inspected = { ...found, functions: reply.functions, params, notes: reply.notes, fieldUses: reply.fieldUses };
    if (!isPrivate) this.#known.set(digest, inspected);
    return inspected;
  }

  /**
   * Parses a script with the interpreter of a node. If that fails for a workspace job, tries the interpreter of the submitter, which may
   * know newer syntax. It is the second choice, because it must start first, and its reply `isPrivate` to this workspace.
   */
  private async parseFor(workspace: string | undefined, request: Request, readers: Readers): Promise<Parsed> {
    const first = this.parse(request, readers);
    const parsed = await first.catch(() => undefined);
    if (workspace !== undefined && !isComplete(parsed ?? {}, request.codeText)) {
      const reply = await this.parse({ ...request, environment: workspace }, readers).catch((error: unknown) =>
        this.log.warn({ error: getErrorMessage(error) }, 'no node could parse the script in its workspace'),
      );
      if (reply !== undefined) return { reply, isPrivate: true };
    }
    return { reply: await first, isPrivate: false };
  }

  /** Returns the functions of a script, or its first syntax error. @throws Fault SERVICE_UNAVAILABLE if no executor replies. */
  parse(request: Request, readers: Readers): Promise<Reply> {
    // A virtual environment can be slow to open, so the executors have their own queue for these.
    return request.venv === undefined
      ? this.#parses(() => this.askNodes(request, readers))
      : this.askNodes(request, readers);
  }

  private async askNodes(request: Request, readers: Readers): Promise<Reply> {
    try {
      return await this.askOwnNode(request, readers);
    } catch (error) {
      if (!(error instanceof Fault && (error.retryable || lacksInterpreter(error)))) throw error;
      return this.askOthers(request, readers, error);
    }
  }

  /** Waits for an executor that restarts, but not if this node has none. Every new script would then be delayed by the whole timeout. */
  private async askOwnNode(request: Request, readers: Readers): Promise<Reply> {
    const timeoutMs = apiLimits.inspectTimeoutMs;
    const endMs = this.clock.monotonic() + timeoutMs;
    try {
      return (await this.bus.request(inspectScript, request, { node: this.node, timeoutMs, once: true })).body;
    } catch (error) {
      if (!(error instanceof Fault && error.retryable)) throw error;
      const known = error.code === 'SERVICE_UNAVAILABLE' ? await this.nodes.listCodeReaders(readers) : [];
      if (known.length > 0 && !known.includes(this.node)) throw error;
      return this.askNode(this.node, request, endMs);
    }
  }

  private async askOthers(request: Request, readers: Readers, first: Fault): Promise<Reply> {
    const endMs = this.clock.monotonic() + apiLimits.inspectOthersMs;
    const { inspectNodesMax, venvNodesMax, venvNodesAtOnce } = apiLimits;
    const fitsAnyNode = (request.venv ?? request.python ?? request.environment) === undefined;
    const [max, atOnce] = fitsAnyNode ? [inspectNodesMax, 1] : [venvNodesMax, venvNodesAtOnce];
    const others = (await this.nodes.listCodeReaders(readers)).filter((node) => node !== this.node);
    const said = await findFirstSuccess(others.slice(0, max), atOnce, async (node) => {
      try {
        return await this.askNode(node, request, endMs);
      } catch (error) {
        this.log.warn({ asked: node, error: String(error) }, 'an executor could not parse the script');
        throw error;
      }
    });
    if ('answer' in said) return said.answer;
    throw fitsAnyNode || request.environment !== undefined
      ? first
      : mergeRefusals([[this.node, first], ...said.refusals]);
  }

  private async askNode(node: NodeId, request: Request, endMs: number): Promise<Reply> {
    const timeoutMs = Math.min(apiLimits.inspectTimeoutMs, endMs - this.clock.monotonic());
    if (timeoutMs <= 0) throw new Fault('REQUEST_TIMEOUT', 'not all nodes replied in time; submit the job again');
    return (await this.bus.request(inspectScript, request, { node, timeoutMs })).body;
  }
}

/** Matches a statement of Python that possibly takes a function of the job from a module next to the script. */
const importsFunction =
  /\bfrom [\w.]+ import(?: \*| (?:\([^)]{0,2000}|[^\n(]{0,200})\b(?:split|map|map_item|combine|reduce|gather|main)\b)/;

/** Returns whether a parser without the folder of a script has found all its functions. */
const isComplete = ({ functions }: { readonly functions?: Functions | undefined }, text: string): boolean =>
  functions !== undefined && (functions.map || functions.main) && !importsFunction.test(text);

/** Returns whether an error says that a node does not have the virtual environment, the version of Python, the workspace or a sandbox. */
const lacksInterpreter = (error: unknown): boolean =>
  error instanceof Fault &&
  ['VENV_UNAVAILABLE', 'PYTHON_UNAVAILABLE', 'WORKSPACE_UNAVAILABLE', 'NODE_NONE_FITS'].includes(error.code);

const lacks: Partial<Record<Fault['code'], string>> = {
  PYTHON_UNAVAILABLE: 'has the required Python',
  VENV_UNAVAILABLE: 'can use the virtual environment',
};

/**
 * Combines the errors of the nodes that could not parse a script. Returns VENV_UNAVAILABLE if no node has the virtual environment,
 * and PYTHON_UNAVAILABLE if no node has the version. Otherwise returns the error of a node that may be suitable.
 */
function mergeRefusals(refusals: FailedRequests<NodeId>): unknown {
  const other = refusals.find(([, error]) => !lacksInterpreter(error));
  if (other !== undefined) return other[1];
  const words = refusals.map(([node, error]) => `${node}: ${getErrorMessage(error)}`).join('; ');
  const chosen = refusals.find(([, error]) => (error as Fault).code === 'PYTHON_UNAVAILABLE') ?? refusals[0];
  const { code, details } = chosen?.[1] as Fault;
  const lack = lacks[code] ?? 'can parse the script';
  return new Fault(code, `no node ${lack}: ${words}`.slice(0, limits.messageChars), details);
}

export const sha256Hex = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');

type SyntaxFault = NonNullable<Reply['fault']>;

function createSyntaxFault(
  { language, entry }: Omit<Inspected, 'functions'>,
  bundled: boolean,
  fault: SyntaxFault,
): Fault {
  const what = hasTrait(language, 'runsCommand') ? 'the command' : (fault.file ?? entry);
  return new Fault('SCRIPT_SYNTAX', `${what}, line ${fault.line}: ${fault.message}`, {
    field: bundled ? 'code' : 'code.text',
    expected: runtimes[language].syntax,
    ...(bundled && { hint: 'to exclude a file that is not a module, add a line to .dasignore' }),
    ...(hasTrait(language, 'runsCommand') && { annotations: [{ code: 'commandSyntax' }] }),
    line: fault.line,
    text: fault.text.slice(0, 500),
  });
}
