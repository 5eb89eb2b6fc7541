const quote = 0x22;
const backslash = 0x5c;
const openList = 0x5b;
const closeList = 0x5d;
const openObject = 0x7b;
const closeObject = 0x7d;

/**
 * Returns whether the arrays and objects of a JSON text are nested in more than `max` levels. Call this function before the text is parsed,
 * because deep nesting can overflow the stack of a recursive parser. This function itself does not recurse. If the text is not JSON, the
 * result has no meaning.
 */
export function isNestedDeeper(text: string, max: number): boolean {
  // Each level begins with a bracket, so a text of `max` characters has at most `max` levels.
  if (text.length <= max) return false;
  let depth = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit === quote) at = findStringEnd(text, at);
    else if (unit === closeList || unit === closeObject) depth -= 1;
    else if ((unit === openList || unit === openObject) && (depth += 1) > max) return true;
  }
  return false;
}

function findStringEnd(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit === quote) return at;
    if (unit === backslash) at += 1;
  }
  return text.length;
}
