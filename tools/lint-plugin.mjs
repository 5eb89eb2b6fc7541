// Lends rules of ESLint to oxlint, whose own rules support neither lookaheads nor selectors.
import { builtinRules } from 'eslint/use-at-your-own-risk';

const imports = builtinRules.get('no-restricted-imports');
const syntax = builtinRules.get('no-restricted-syntax');

// The rule for imports has two names, because a second configuration of one name would replace the first.
export default { meta: { name: 'das' }, rules: { imports, folders: imports, syntax } };
