// @tier release
// These guides start and stop clusters, so they cannot share the cluster of run.spec.ts.
import { needs } from '@das/testing/run';
import { Namespace } from '../support/namespace.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python', 'root', 'iproute');

// The guide to servers uses fixed ports.
const network = new Namespace('operator');
beforeAll(() => network.open());
afterAll(() => network.close());

const readServers = (...sections: string[]): string =>
  sections.map((section) => readPage('docs/guides/cluster/servers.md', section)).join('');

/** The steps of an operator after the first start. The guides describe them on several pages. */
const teamSteps = `\`\`\`console
$ curl -s http://$ADDR:9464/metrics | grep ^das_executor_slots
das_executor_slots{node="node-1"} …
$ das config set sandbox on
sandbox is on
$ (umask 077; das token create ada --scope submit,network --expires 90d > ~/ada.txt)
$ cat ~/ada.txt
echo das_… | das login …
$ mkdir ~/ada && HOME=~/ada sh ~/ada.txt
…
$ echo one two three > notes.txt
$ HOME=~/ada das run wc -w ::: notes.txt
3 notes.txt
$ rm -r ~/ada ~/ada.txt
$ das cluster backup ~/first.tar.gz
wrote …/first.tar.gz (1 job, … KiB)
$ das --home ~/drill cluster restore ~/first.tar.gz --trial
restored 1 job in …
$ das --home ~/drill up --slots 0 --detach
…
$ das --home ~/drill jobs --all
JOB …
… succeeded … ada
$ das --home ~/drill down
…
$ rm -r ~/drill
\`\`\``;

describe.each([
  ['the home of a cluster', readServers('The home')],
  ['a backup and its restore', readPage('docs/guides/cluster/backup.md')],
  [
    'a cluster for a team',
    readServers('Start the first machine', 'Start after a reboot', 'Memory and disk') + teamSteps,
  ],
])('%s', (_, text) => {
  const openTerminal = machineForTests('true', { network });

  it('works on a machine without a cluster', async () => {
    const { folder, shell } = openTerminal();
    try {
      // servers.md asks the reader for the address of the machine.
      await shell('ADDR=127.0.0.1');
      await followSteps(listSteps(text), folder, shell);
    } finally {
      // A trial restore starts a second cluster in the folder `~/drill`.
      await shell('[ -d ~/drill ] && das --home ~/drill down; das down');
    }
  }, 400_000);
});
