import { parseArgs } from 'node:util';
import { z } from 'zod';
import { bundleBytesDefault } from './core/bundles.js';
import { similaritiesMax } from './core/generate.js';

export const usage = `das-server - a stand-in for a DAS server, with a knowledge base in memory

  --metta FILE       MeTTa file to load; can be repeated (default: the animals, unless --generate is set)
  --generate N       generate a knowledge base with N Similarity links, 1 to ${similaritiesMax}
  --seed N           seed of the generated links (default: 1)
  --latency MS       time for which each query is silent before its answers, 0 to 60000 (default: 0)
  --bundle-bytes N   size above which a bundle of answers is lost without an error (default: ${bundleBytesDefault})
  --bundle-pause MS  pause after each bundle, 0 to 60000; a real server has 100 (default: 0)
  --grow N           add N Similarity links per second, 1 to 1000, until ${similaritiesMax} were added
  --engine-down      accept queries and send pings, but never answer
  --engine-lost N    send only pings after the first N answers of each query
  --host ADDRESS     address to listen on (default: 127.0.0.1)
  --port N           port to listen on; 0 selects a free port (default: 40009)
  --help             show this help
`;

const schema = z.object({
  metta: z.array(z.string()).default([]),
  generate: z.coerce.number().int().min(1).max(similaritiesMax).optional(),
  seed: z.coerce.number().int().default(1),
  latency: z.coerce.number().min(0).max(60_000).default(0),
  'bundle-bytes': z.coerce.number().int().min(1).default(bundleBytesDefault),
  'bundle-pause': z.coerce.number().min(0).max(60_000).default(0),
  grow: z.coerce.number().int().min(1).max(1_000).optional(),
  'engine-lost': z.coerce.number().int().min(0).optional(),
  'engine-down': z.boolean().default(false),
  host: z.string().min(1).default('127.0.0.1'),
  port: z.coerce.number().int().min(0).max(65_535).default(40009),
  help: z.boolean().default(false),
});

export type Options = z.output<typeof schema>;

/** The error for an invalid command line. Nothing was started. `message` contains the necessary change. */
export class UsageError extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = 'UsageError';
  }
}

/** Parses the command line. @throws UsageError */
export function parseOptions(args: readonly string[]): Options {
  const result = schema.safeParse(readArgs(args));
  if (result.success) return result.data;
  throw new UsageError(result.error.issues.map((issue) => `--${issue.path.join('.')}: ${issue.message}`).join('\n'));
}

function readArgs(args: readonly string[]): Record<string, unknown> {
  const text = { type: 'string' } as const;
  try {
    return parseArgs({
      args: [...args],
      options: {
        metta: { type: 'string', multiple: true },
        generate: text,
        seed: text,
        latency: text,
        'bundle-bytes': text,
        'bundle-pause': text,
        grow: text,
        'engine-lost': text,
        'engine-down': { type: 'boolean' },
        host: text,
        port: text,
        help: { type: 'boolean' },
      },
    }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
