/** Returns whether a subject matches a pattern. `*` matches one token. `>` at the end of the pattern matches one or more tokens. */
export function matchesSubject(pattern: string, subject: string): boolean {
  if (pattern === subject) return true;
  const patternTokens = pattern.split('.');
  const tokens = subject.split('.');
  for (const [at, token] of patternTokens.entries()) {
    if (token === '>') return at === patternTokens.length - 1 && tokens.length > at;
    if (at >= tokens.length || (token !== '*' && token !== tokens[at])) return false;
  }
  return patternTokens.length === tokens.length;
}
