// Checks that the reference of the settings does not rely on hidden ones.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

const page = readFileSync(new URL('../../docs/reference/settings.md', import.meta.url), 'utf8');
const documented = [...page.matchAll(/^### `([A-Z_]+)`/gm)].map(([, name]) => name);

it('names no hidden variable', () => {
  const named = page.match(/\bDAS_[A-Z_]+/g).filter((name) => name !== 'DAS_TOKEN_FILE');
  assert.deepEqual(
    named.filter((name) => !documented.includes(name)),
    [],
  );
});
