// Runs the Python code of examples/das-quality without a cluster.
import { startProcess } from '../support/command-line.js';
import { exampleFolder } from './cases.js';
import { ReplayServer, type Step } from './replay-server.js';

export const run = (...words: string[]) => startProcess(words, exampleFolder, process.env).ended;

/** Either the answers or the message of the error. */
export interface Outcome {
  readonly answers?: unknown[];
  readonly error?: string;
  readonly stderr: string;
}

/** Runs a query. `keywords` are further arguments of `stream_answers`. With `ranks`, the answers are replaced by their ranking. */
export async function ask(url: string, query: string, keywords: object = {}, ranks = false): Promise<Outcome> {
  const program = `import json, sys, das_quality as job, das_query, das_router
das_router.PAUSES_S = (0, 0, 0)
try:
    answers = list(das_query.stream_answers(*sys.argv[1:3], **json.loads(sys.argv[3])))
    ${ranks ? 'answers = job.gather(job.map(answer, {"cpu_ms": 0}) for answer in answers)' : ''}
    print(json.dumps({"answers": answers}))
except das_router.QueryError as error:
    print(json.dumps({"error": str(error)}))`;
  const { code, stdout, stderr } = await run('/usr/bin/python3', '-Bc', program, url, query, JSON.stringify(keywords));
  if (code !== 0) throw new Error(stderr);
  return { ...(JSON.parse(stdout) as object), stderr };
}

/** Like {@link ask}, with a server that replays these steps. */
export async function replay(
  query: string,
  steps: readonly Step[],
  keywords?: object,
  ranks?: boolean,
): Promise<Outcome> {
  await using server = await ReplayServer.start(steps);
  return await ask(server.url, query, keywords, ranks);
}
