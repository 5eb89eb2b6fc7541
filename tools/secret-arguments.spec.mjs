// @needs git
// All users of a machine can read the arguments of a process. So no example, hint or script may have a secret there.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { it } from 'node:test';

/** A variable, a file or a placeholder that the shell or the reader replaces by a secret. */
const secret =
  /\$\{?(?:[A-Z]+_)*(?:TOKEN|PASSWORD|INVITATION)\b|\$\((?:cat |< ?)\S*(?:token|password|invitation)"?\)|(?: -P|das (?:login|join) \S+) (?:TOKEN|PASSWORD|INVITATION|das_)|curl .*Bearer/;
/** The shell starts no process for `echo`, for an assignment before a command, and for a here-string. */
const safeUses = /\becho "[^"]*"|(?:^|\$ |export )\s*(?:[A-Z_]+=\S+ ?)+|<<< \S+/g;

const hasSecretArgument = (line) => secret.test(line.replaceAll(safeUses, ''));

it('recognizes a secret among the arguments', () => {
  const unsafe = [
    'curl -H "Authorization: Bearer $DAS_TOKEN" "$DAS_URL"',
    'mosquitto_pub -P "$(cat /setup/admin/token)"',
    'docker run -e DAS_TOKEN=$DAS_TOKEN das',
    'das login URL TOKEN',
  ];
  const safe = ['curl -H @<(echo "Authorization: Bearer $DAS_TOKEN")', '$ A=1 DAS_NATS_TOKEN=$DAS_TOKEN node a.mjs'];
  assert.deepEqual([...unsafe, ...safe].filter(hasSecretArgument), unsafe);
});

it('no page, hint or script has a secret among the arguments of a command', () => {
  const words = [
    'grep',
    '-hIiE',
    'token|password|invitation|bearer|das_',
    '--',
    ':!*.spec.*',
    ':!*/tests/*',
    ':!*.txt',
  ];
  const found = execFileSync('git', words, {
    cwd: join(import.meta.dirname, '..'),
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  assert.deepEqual(found.split('\n').filter(hasSecretArgument), []);
});
