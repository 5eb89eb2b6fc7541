// An Oxlint plugin with one rule. It keeps workspace jobs out of the services and their libraries, also out of their comments.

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
