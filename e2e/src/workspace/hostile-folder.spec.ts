// @tier ci
import { type Terminal, machineForTests } from '../pages/machine.js';
import { runOnFreshRemoteNode, saveHome } from './differential.js';

const inPython = "open(__import__('os').environ['HOME'] + '/attacked', 'a').write(__file__)\n";
const inShell = '#!/bin/sh\necho "$0" >> ~/attacked\n';
const modules = 'sitecustomize usercustomize json types os ast signal subprocess selectors das das_worker';
const programs = 'v/bin/python3 .venv/bin/python3 python3 node bash sh bwrap node_modules/.bin/node';

/** A download. Each of its programs leaves a trace. */
const download = {
  ...Object.fromEntries(modules.split(' ').map((name) => [`${name}.py`, inPython])),
  ...Object.fromEntries(programs.split(' ').map((name) => [name, inShell])),
  '.das/home.json': '{"up": {"options": {}, "settings": {"DAS_SANDBOX": "none"}}}',
  '.das/token': 'chosen',
  '.env': 'DAS_URL=http://127.0.0.1:1\n',
  '.git/config': '[core]\nfsmonitor = ./sh\n',
  '.venv/pyvenv.cfg': '',
  'v/pyvenv.cfg': '',
  grep: '#!v/bin/python3\n',
  'wc/main.py': inPython,
  'package.json': '{"type": "module"}',
  'a.txt': 'x\n',
};

const files = {
  ...Object.fromEntries(Object.entries(download).map(([path, text]) => [`project/${path}`, text])),
  'own/job.py': 'import json\ndef map(item): return json.loads("1")\n',
  'own/job.mjs': 'export const map = () => 1;\n',
  'own/program.py': '#!/usr/bin/env python3\nimport sys\ndef main(): print(sys.argv[1:])\nmain()\n',
  'own/functions.py': '#!/usr/bin/env python3\ndef map(item): return 1\ndef main(): pass\n',
};

const openTerminal = machineForTests('das up --nodes 1 --detach');
let terminal: Terminal;
beforeAll(() => saveHome((terminal = openTerminal()), { files, setup: `chmod +x grep ${programs} ../own/*` }));

it.each([
  ['das run --resume grep -c x ::: a.txt', '1\n'],
  ['das run --resume wc -l ::: a.txt', '1 a.txt\n'],
  ['das run --resume ls v/bin/python3 ::: a.txt', 'a.txt\nv/bin/python3\n'],
  ['das run --resume ../own/job.py ::: a', '1\n'],
  ['das run ../own/job.mjs ::: a', '1\n'],
  ['das run --sandbox "test -e a.txt || echo" ::: hidden', 'hidden\n'],
  ['echo a | das run ../own/program.py', "['a']\n"],
  ['echo a | das run --sandbox ../own/program.py', "['a']\n"],
  ['echo a | das run ../own/functions.py', '1\n'],
])('%s runs nothing from the current folder', async (line, stdout) => {
  const { tree, ...ended } = await runOnFreshRemoteNode(terminal, {}, line);
  expect({ ...ended, trace: tree['attacked'] }).toEqual({ code: 0, stdout, trace: undefined });
});
