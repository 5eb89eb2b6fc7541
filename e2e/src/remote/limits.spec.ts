// @tier release
import { expectRefusals } from './places.js';
import { RemoteSite } from './site.js';
import { repeat } from './tasks/refused.js';

const site = new RemoteSite(1, { labOpenFiles: 1_024 });

describe('a node with a lower limit', () =>
  expectRefusals(site, [
    {
      title: 'a pipeline hides that a program has too many pipes',
      files: { 'project/pipes.py': 'import os\nfor _ in range(600): print(os.pipe())\n' },
      ...repeat(4, 'python3 pipes.py {} | wc -l'),
      prints: /^600\n/,
      reason: /writes to standard error, and may have reached RLIMIT_NOFILE/,
    },
  ]));
