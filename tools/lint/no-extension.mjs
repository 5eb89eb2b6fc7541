// An Oxlint plugin with one rule. It keeps workspace jobs out of the services and their libraries, also out of their comments.

/** The folders of the six services and of their libraries. */
export const serviceFolders = [
  ...['election', 'executor', 'job-splitter', 'membership', 'results-store', 'telemetry'].map((name) => `apps/${name}`),
  ...['foundation', 'cluster', 'jobs', 'runtime'].map((name) => `libs/${name}`),
];

/** The files that may mention workspace jobs, because they declare or use a public or stored name. A test limits their number. */
export const exemptFiles = [
  'apps/job-splitter/src/submission/code/scripts.service.ts',
  'apps/job-splitter/src/submission/job-key.ts',
  'libs/foundation/contracts/src/access/extension.ts',
  'libs/foundation/contracts/src/api/file-service.ts',
  'libs/foundation/contracts/src/errors.ts',
  'libs/foundation/contracts/src/values/extension.ts',
  'libs/foundation/contracts/src/values/waiting.ts',
  'libs/jobs/store-core/src/core/parts.ts',
  'libs/runtime/workers/src/ports/errors.ts',
];

const noMention = {
  meta: {
    messages: {
      mention:
        'Only extensions/workspace knows workspace jobs. Move the logic there, or name the general need. See docs/internals/architecture.md.',
    },
  },
  create: (context) => ({
    Program() {
      const { sourceCode } = context;
      for (const { index } of sourceCode.text.matchAll(/workspace|\bgetMode\b/gi)) {
        const start = sourceCode.getLocFromIndex(index);
        context.report({ loc: { start, end: start }, messageId: 'mention' });
      }
    },
  }),
};

export default { meta: { name: 'extension' }, rules: { 'no-mention': noMention } };
