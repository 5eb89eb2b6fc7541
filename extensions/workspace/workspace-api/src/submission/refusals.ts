import { Fault, type Submission, defaultLanguage, hasTrait } from '@das/contracts';

interface Refusal {
  readonly field: string;
  readonly applies: (submission: Submission) => boolean;
  readonly message: string;
  readonly hint: string;
}

const refusals: readonly Refusal[] = [
  {
    field: 'resume',
    applies: ({ resume, reuse, series }) => resume === true && (series ?? reuse) === undefined,
    message: 'resume: only `das run` knows the earlier jobs of a workspace job',
    hint: 'use das run --resume, or a sandbox',
  },
  {
    field: 'env',
    applies: ({ env = {} }) => Object.keys(env).length > 0,
    message: 'env: the variables of a workspace job do not pass through the cluster',
    hint: 'set them in your shell, or use --sandbox',
  },
  {
    field: 'envFrom',
    applies: ({ envFrom }) => envFrom !== undefined,
    message: 'envFrom: a workspace job cannot take the variables of another job',
    hint: 'set them in your shell, or use --sandbox',
  },
  {
    field: 'venv',
    applies: ({ venv }) => venv !== undefined,
    message: '--set venv needs --sandbox',
    hint: 'without it, activate the environment: the job uses the python3 of your PATH',
  },
  {
    field: 'outputFiles',
    applies: ({ outputFiles }) => outputFiles === true,
    message: '--output-dir needs --sandbox. Without it, write the files where you want them, such as out/{/}',
    hint: 'remove --output-dir, or add --sandbox',
  },
  {
    field: 'limits.scratchBytes',
    applies: ({ limits }) => limits?.scratchBytes !== undefined,
    message: 'limits.scratchBytes: a workspace job writes to your own folders, whose size the nodes cannot limit',
    hint: 'remove this limit, or add --sandbox',
  },
  {
    field: 'code.bundle',
    applies: ({ code }) =>
      code?.bundle !== undefined && !hasTrait(code.language ?? defaultLanguage, 'acceptsBundleOutsideSandbox'),
    message: 'a workspace job accepts a bundle only for a Python script',
    hint: 'send only the script or the command, which reads its other files from your folder; or use --sandbox',
  },
];

/** @throws Fault REQUEST_INVALID if a workspace job does not support an option or the code of the submission. */
export function checkSupport(submission: Submission): void {
  const found = refusals.find(({ applies }) => applies(submission));
  if (found !== undefined) throw new Fault('REQUEST_INVALID', found.message, { field: found.field, hint: found.hint });
}
