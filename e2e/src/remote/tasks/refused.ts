// Tasks that a remote worker must give up. Their items begin with `eval "$HOLD"`, with which the test holds the local items.
import type { Task } from '../../workspace/task.js';

export interface RefusedTask extends Task {
  /** Matches the reason in the note or the error. */
  readonly reason: RegExp;
}

/** Returns both ways to run `command` for `count` numbers. `finish` removes the traces of their order. */
export function repeat(count: number, command: string, finish = 'true'): Pick<Task, 'serial' | 'das'> {
  return {
    serial: `for n in $(seq 0 ${count - 1}); do ${command.replaceAll('{}', '$n')}; done; ${finish}`,
    das: `das run --range 0:${count} --set items-per-part=1 --command 'eval "$HOLD"; ${command}' && { ${finish}; }`,
  };
}

const readSettings: RefusedTask = {
  title: 'only item 6 reads a document in the home, and ignores errors',
  files: { 'styles/report': 'landscape\n' },
  ...repeat(10, '[ {} != 6 ] || (cd; cat styles/report) 2> /dev/null; echo {}'),
  prints: /^5\nlandscape\n6$/m,
  reason: /reads ~\/styles\/report.*\n +--include ~\/styles\/report(?![/:])/,
};

const writeOutside: RefusedTask = {
  title: 'the items write to ~/reports',
  setup: 'mkdir ~/reports',
  ...repeat(6, 'echo {} | (cd; tee reports/{}.txt)'),
  prints: /^0\n1\n/,
  reason: /writes ~\/reports\/\d\.txt.*\n +--include ~\/reports:rw/,
};

const shareLock: RefusedTask = {
  title: 'all items count under one lock',
  setup: 'touch lock; echo 0 > count',
  ...repeat(6, 'flock lock sh -c "expr \\$(cat count) + 1 > next; mv next count"; : {}', 'cat count'),
  prints: /^6\n$/,
  reason: /an item locks lock/,
};

const moveIntoCache: RefusedTask = {
  title: 'the items move their files into ~/.cache',
  setup: 'mkdir -p ~/.cache/torch; for n in 0 1 2 3 4 5; do echo $n > $n.txt; done',
  ...repeat(6, '(cd; mv project/{}.txt .cache/torch/)', 'cat ~/.cache/torch/*'),
  prints: /^0\n1\n2\n3\n4\n5\n$/,
  reason: /an item moves a file of the work/,
};

const askLocalServer: RefusedTask = {
  title: 'a script falls back if its server on localhost is missing',
  files: {
    'project/index.html': 'served\n',
    'project/ask.sh': 'echo $1 $(wget --no-proxy -q -O - http://localhost:8123 || echo default)\n',
  },
  // The machine has its own network namespace, so the port is free.
  profile: `python3 -m http.server --bind 127.0.0.1 8123 > /dev/null 2>&1 &
trap "kill $!; wait $!" EXIT
until (: < /dev/tcp/localhost/8123) 2> /dev/null; do sleep 0.05; done`,
  ...repeat(6, 'sh ask.sh {}'),
  prints: /^0 served\n/,
  reason: /connects to localhost:8123/,
};

const leaveTempFile: RefusedTask = {
  title: 'the items report the names of their temporary files',
  ...repeat(6, 'f=$(mktemp); echo {} > $f; echo $f > {}.name', 'cat $(cat *.name); rm $(cat *.name) *.name'),
  prints: /^0\n1\n2\n3\n4\n5\n$/,
  reason: /an item leaves \$TMPDIR\/tmp\.\w+ behind/,
};

const keepBackup: RefusedTask = {
  title: 'a script packs its input into a new folder of ~/.cache, and then edits it',
  files: { 'project/edit.sh': 'mkdir -p ~/.cache/undo; gzip -n < $1 > ~/.cache/undo/$1.gz; sed -i s/old/new/ $1\n' },
  setup: 'for n in 0 1 2 3 4 5; do echo old $n > $n.txt; done',
  ...repeat(6, 'sh edit.sh {}.txt', 'zcat ~/.cache/undo/*'),
  prints: /^(old \d\n){6}$/,
  reason: /writes ~\/\.cache\/undo\/.*\n +--include ~\/\.cache\/undo:rw/,
};

export const refusedTasks = [
  readSettings,
  writeOutside,
  shareLock,
  moveIntoCache,
  askLocalServer,
  leaveTempFile,
  keepBackup,
];
