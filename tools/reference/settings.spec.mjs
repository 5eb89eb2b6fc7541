// Checks that the reference of the settings does not rely on hidden ones.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

const page = readFileSync(new URL('../../docs/reference/settings.md', import.meta.url), 'utf8');
const documented = [...page.matchAll(/^### `([A-Z_]+)`/gm)].map(([, name]) => name);

it('names no hidden variable', () => {
  // These two belong to the clients and to the launcher, so they are no settings of a node.
  const named = page.match(/\bDAS_[A-Z_]+/g).filter((name) => !['DAS_TOKEN_FILE', 'DAS_NODE_OPTIONS'].includes(name));
  assert.deepEqual(
    named.filter((name) => !documented.includes(name)),
    [],
  );
});
