// Runs a node from its unbundled modules, and counts what it does. At SIGUSR2, it writes the counts to `counts.json` in its home.
import 'reflect-metadata';
import { renameSync, writeFileSync } from 'node:fs';
import { Server } from 'node:http';
import { join } from 'node:path';
import { TypedServiceBus } from '@das/messaging';
import { SystemClock } from '@das/platform';
import pg from 'pg';

const counts = {};
const count = (name) => {
  counts[name] = (counts[name] ?? 0) + 1;
};

/** Counts the calls of a method under the name that `getName` returns for its arguments. */
function countCalls({ prototype }, method, getName) {
  const original = prototype[method];
  prototype[method] = function (...args) {
    const name = getName(...args);
    if (name) count(name);
    return original.apply(this, args);
  };
}

/** Returns the verb and the first table of a statement, so that an edit of its text does not change the name. */
function nameStatement(text) {
  const [, table = ''] = /(?:\bfrom|\binto|^\s*update)\s+"?([a-z_]+)(?![\w(])/i.exec(text) ?? [];
  return `statement ${/\w+/.exec(text)[0].toUpperCase()} ${table}`.trimEnd();
}

countCalls(TypedServiceBus, 'request', ({ name }) => `request ${name}`);
countCalls(TypedServiceBus, 'publish', ({ name }) => `announcement ${name}`);
countCalls(pg.Client, 'query', (query) => nameStatement(query.text ?? query));
countCalls(Server, 'emit', (event) => event === 'request' && 'HTTP request');

const sockets = new Set();
countCalls(Server, 'emit', (event, socket) => void (event === 'connection' && sockets.add(socket)));

const { callAfter } = SystemClock.prototype;
SystemClock.prototype.callAfter = function (after, fire) {
  return callAfter.call(this, after, () => (count('timer call'), fire()));
};

process.on('SIGUSR2', () => {
  counts['bytes of HTTP'] = [...sockets].reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0);
  const file = join(process.env.DAS_HOME, 'counts.json');
  writeFileSync(`${file}.new`, JSON.stringify({ seconds: performance.now() / 1000, counts }));
  renameSync(`${file}.new`, file);
});
await import('../../../apps/node/dist/main.js');
