// Checks that the settings stay few, and that the page does not rely on hidden ones.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

const page = readFileSync(new URL('../../docs/reference/settings.md', import.meta.url), 'utf8');
const documented = [...page.matchAll(/^### `([A-Z_]+)`/gm)].map(([, name]) => name);

it('documents at most 40 variables', () =>
  assert.ok(documented.length > 0 && documented.length <= 40, documented.join(' ')));

it('names no hidden variable', () => {
  const named = page.match(/\bDAS_[A-Z_]+/g).filter((name) => name !== 'DAS_TOKEN_FILE');
  assert.deepEqual(
    named.filter((name) => !documented.includes(name)),
    [],
  );
});
