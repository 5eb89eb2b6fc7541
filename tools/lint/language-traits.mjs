// An Oxlint plugin with one rule. It forbids tests for the name of a language, because nobody finds them when a language is added.

/** Returns whether `literal` names a language. Other things are also called a command, so that name counts only next to a language. */
const namesLanguage = (literal, other, sourceCode) =>
  ['python', 'javascript'].includes(literal?.value) ||
  (literal?.value === 'command' && /language/i.test(sourceCode.getText(other)));

const noNames = {
  meta: {
    messages: {
      name: 'Use `hasTrait` of @das/contracts. If no trait gives your reason, add one to its table of runtimes.',
    },
  },
  create: (context) => ({
    BinaryExpression(node) {
      const { left, right, operator } = node;
      const isNamed = namesLanguage(left, right, context.sourceCode) || namesLanguage(right, left, context.sourceCode);
      if (isNamed && /^[!=]==?$/.test(operator)) context.report({ node, messageId: 'name' });
    },
    SwitchCase(node) {
      if (namesLanguage(node.test, node.parent.discriminant, context.sourceCode))
        context.report({ node, messageId: 'name' });
    },
  }),
};

export default { meta: { name: 'languages' }, rules: { 'no-names': noNames } };
