// An Oxlint plugin with one rule. It forbids the forms that pack several statements or several assertions into one.

/** Returns whether a node lists at least two values, one by one. */
function isTuple(node) {
  if (node?.type === 'TSAsExpression') return isTuple(node.expression);
  if (node?.type !== 'ArrayExpression') return false;
  return node.elements.length > 1 && node.elements.every((element) => element?.type !== 'SpreadElement');
}

/** Returns whether separate assignments could have another effect: a later value reads an earlier target, as in a swap, or it waits. */
function isSimultaneous({ left, right }, sourceCode) {
  const format = (node) =>
    ` ${sourceCode
      .getTokens(node)
      .map(({ value }) => value)
      .join(' ')} `;
  const targets = left.elements.filter(Boolean).map(format);
  const values = (right.expression ?? right).elements.map(format);
  const dependsOnEarlier = (value, index) =>
    [' await ', ...targets.slice(0, index)].some((text) => value.includes(text));
  return values.some((value, index) => index > 0 && dependsOnEarlier(value, index));
}

/** Returns whether a call has the form `expect([a, b]).toEqual([c, d])`. */
function comparesTuples({ callee, arguments: [expected] }) {
  const subject = callee.object;
  return subject?.callee?.name === 'expect' && isTuple(subject.arguments[0]) && isTuple(expected);
}

const oneStatement = {
  meta: {
    messages: {
      declaration: 'Declare each variable in its own statement.',
      assignment: 'Write each assignment as its own statement.',
      assertion: 'Compare an object with named fields, or write one `expect` for each value.',
    },
  },
  create: (context) => ({
    VariableDeclarator(node) {
      if (node.id.type === 'ArrayPattern' && isTuple(node.init)) context.report({ node, messageId: 'declaration' });
    },
    AssignmentExpression(node) {
      const isPacked =
        node.left.type === 'ArrayPattern' && isTuple(node.right) && !isSimultaneous(node, context.sourceCode);
      if (isPacked || node.parent.operator === 'void') context.report({ node, messageId: 'assignment' });
    },
    CallExpression(node) {
      if (comparesTuples(node)) context.report({ node, messageId: 'assertion' });
    },
  }),
};

export default { meta: { name: 'das' }, rules: { 'one-statement': oneStatement } };
