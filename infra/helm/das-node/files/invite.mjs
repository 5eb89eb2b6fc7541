// Keeps a valid invitation in the Secret that new workers read. The argument is the URL of this Secret.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const renewalMs = 6 * 3_600_000;
const retryMs = 10_000;

/** Returns undefined while the cluster is unavailable, as it is at the first start. `das` prints the reason. */
function createInvitation() {
  const words = ['node', 'invite', '--role', 'worker', '--uses', 'any', '--expires', '24h', '--json'];
  try {
    return JSON.parse(execFileSync('das', words, { stdio: ['ignore', 'pipe', 'inherit'] }));
  } catch (error) {
    console.error(`${error.message}; trying again in ${retryMs / 1000} s\n${error.stdout ?? ''}`);
    return undefined;
  }
}

/** A failure ends the process. Kubernetes then shows it, and restarts the container after growing pauses. */
async function saveInvitation({ id, invitation }) {
  const reply = await fetch(process.argv[2], {
    method: 'PATCH',
    headers: {
      authorization: `Bearer ${readFileSync('/setup/kubernetes/token', 'utf8')}`,
      'content-type': 'application/merge-patch+json',
    },
    body: JSON.stringify({ stringData: { invitation } }),
    signal: AbortSignal.timeout(30_000),
  });
  if (!reply.ok) throw new Error(`Kubernetes has refused the invitation: ${await reply.text()}`);
  console.log(`new workers use the invitation ${id}`);
}

for (;;) {
  const created = createInvitation();
  if (created) await saveInvitation(created);
  await sleep(created ? renewalMs : retryMs);
}
