// Takes the place of libs/launcher/ssh/scripts/attach.mjs on a hostile server. It tries what the link must refuse, and saves the outcomes.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { Duplex } from 'node:stream';

process.stdout.write(`\n${process.argv[2]} linked\n`);
await once(process.stdin, 'readable');
const socket = Duplex.from({ readable: process.stdin, writable: process.stdout });
const session = connect('http://laptop', { createConnection: () => socket });

/** Resolves with the reply, when it matches `isComplete` or when the stream closes. */
function request(headers, body, isComplete) {
  const stream = session.request(headers, { endStream: false }).on('error', () => undefined);
  stream[isComplete ? 'write' : 'end'](body);
  let reply = '';
  return new Promise((resolve) => {
    stream.on('close', () => resolve(reply));
    stream.on('data', (bytes) => {
      reply += bytes;
      if (isComplete?.test(reply)) resolve(reply);
    });
  });
}
const post = (path, ...rest) => request({ ':method': 'POST', ':path': path }, ...rest);

const { natsKey } = JSON.parse(readFileSync('../home/credentials/ssh.keys', 'utf8'));
const enrolment = { natsKey, name: 'node-1', role: 'control', clock: Date.now() };
const other = '127.0.0.1:8062';
const outcomes = {
  agent: process.env.SSH_AUTH_SOCK ?? '',
  addresses: [
    await request({ ':method': 'CONNECT', ':authority': other }, ''),
    await post(`/${other}`, ''),
    await post('/constructor', ''),
  ],
  api: await post('/api', 'GET /v1/jobs HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n', /\r\n/),
  bus: await post('/bus', 'CONNECT {}\r\nSUB > 1\r\nPING\r\n', /PONG|-ERR/),
  enrolment: await post(
    '/enrol',
    JSON.stringify({ ...enrolment, permit: { slots: 1, labels: {}, isReserved: false } }),
  ),
};
writeFileSync(`${process.env.HOME}/outcomes.json`, JSON.stringify(outcomes));
await post('/report', JSON.stringify({ kind: 'ready', slots: 1, mountObstacle: { reason: '\u001b[2Jhidden' } }));
