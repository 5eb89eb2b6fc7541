// Counts what the `das` command does, and writes the counts to the file COUNTS_FILE at its exit. Node.js loads it with `--require`.
const { subscribe } = require('node:diagnostics_channel');
const fs = require('node:fs');

/** Timers of this length never fire (ms). So the command acts as on a fast machine, whatever the load is. */
const longMs = 200;
const counts = { chunks: 0, bytes: 0, requests: 0, fileCalls: 0 };
const { readFileSync, writeFileSync } = fs;

const startTimer = setTimeout;
// Only the short timers move the clock.
let now = 0;
performance.now = () => now;
globalThis.setTimeout = (fire, ms = 0, ...rest) =>
  startTimer(() => ((now += ms), fire(...rest)), ms >= longMs ? 2 ** 30 : ms);
AbortSignal.timeout = () => new AbortController().signal;

subscribe('http.client.request.start', () => (counts.requests += 1));

fs.readFileSync = (path, ...rest) => {
  const content = readFileSync(path, ...rest);
  if (/\/dist\/[^/]+\.js$/.test(path)) {
    counts.chunks = counts.chunks + 1;
    counts.bytes = counts.bytes + content.length;
  }
  return content;
};

for (const calls of [fs, fs.promises])
  for (const name of ['open', 'stat', 'lstat', 'readFile'].map((call) => (calls === fs ? `${call}Sync` : call))) {
    const original = calls[name];
    calls[name] = (...args) => ((counts.fileCalls += 1), original(...args));
  }

process.on('exit', () => writeFileSync(process.env.COUNTS_FILE, JSON.stringify(counts)));
