// Runs a node that appends each new use of a message to the file in MESSAGE_RECORD, as a line such as `election sends store.claim-next-term`.
import { appendFileSync } from 'node:fs';
import { TypedServiceBus } from '@das/messaging';

const uses = { handle: 'handles', subscribe: 'handles', request: 'sends', publish: 'sends' };
const recorded = new Set();

for (const [method, use] of Object.entries(uses)) {
  const original = TypedServiceBus.prototype[method];
  TypedServiceBus.prototype[method] = function recordUse(message, ...rest) {
    const line = `${this.service} ${use} ${message.name}\n`;
    if (!recorded.has(line)) appendFileSync(process.env.MESSAGE_RECORD, line);
    recorded.add(line);
    return original.call(this, message, ...rest);
  };
}

await import('../../../apps/node/dist/main.js');
