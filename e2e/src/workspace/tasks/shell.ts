// Tasks for the details of a shell, and for each form of a job.
import type { Task } from '../task.js';

const inheritSettings: Task = {
  title: 'an item has the umask, the limits and the exported functions of the shell',
  // The real launcher must pass on the functions, although its `sh` drops them.
  setup: 'mkdir ~/das; cp $CLONE/das ~/das; ln -s $CLONE/dist ~/das',
  profile: `PATH=~/das:$PATH; umask 027; ulimit -n 321; ulimit -S -f 5000
report() { mkdir $1; echo $1 > $1/file; echo $1 $(umask) $(ulimit -n) $(ulimit -S -f); }; export -f report`,
  serial: 'for n in 1 2; do report $n; done',
  das: 'das run report ::: 1 2',
  prints: /^1 0027 321 5000\n2 /,
};

const keepOddNames: Task = {
  title: 'a name may begin with a dash, or not be UTF-8',
  setup: `echo dash > ./-n.txt; echo acute > $'caf\\xe9.txt'; echo grave > $'d\\xe8s.txt'`,
  serial: 'for f in *.txt; do cat ./$f | tee ./${f%.*}.copy; done',
  das: `das run --files '*.txt' --command 'cat {} | tee {.}.copy'`,
  prints: /^dash\nacute\ngrave\n$/,
};

const waitForSubstitution: Task = {
  title: 'an item ends only after the process of tee >(…) has written its file',
  // The substituted process continues only after the shell of the item has ended.
  files: {
    'project/count.sh': `waitForShell() { while grep -qs '^State:.[^Z]' /proc/$$/status; do sleep 0.05; done; }
seq $1 | tee >(waitForShell; wc -l > $1.count)
`,
  },
  serial: 'for n in 2 3; do bash count.sh $n 2>&1 | cat; done; cat *.count',
  das: 'das run --range 2..3 --command -- bash count.sh {}; cat *.count',
  prints: /^1\n2\n1\n2\n3\n2\n3\n$/,
};

const findNeighbour: Task = {
  title: 'a program finds a file next to itself',
  files: { 'tools/greet.sh': '#!/bin/sh\necho $(cat "$(dirname "$0")/greeting") $1\n', 'tools/greeting': 'hello' },
  setup: 'chmod +x ~/tools/greet.sh',
  serial: 'for n in 1 2; do ../tools/greet.sh $n; done',
  das: 'das run --range 1..2 ../tools/greet.sh {}',
  prints: /^hello 1\nhello 2\n$/,
};

const runCompiledProgram: Task = {
  title: 'a compiled program is the script, and reads the items as lines',
  setup: 'cp /usr/bin/tr translate',
  serial: 'seq 8 11 | ./translate 0-9 a-j',
  das: 'das run --line-by-line --range 8..11 ./translate 0-9 a-j',
  prints: /^i\nj\nba\nbb\n$/,
};

const runFolder: Task = {
  title: 'a folder is the script',
  files: {
    'project/app/main.py': `from scale import FACTOR

def map(item):
    with open(f"{item}.txt", "w") as file:
        file.write(__file__)
    return item * FACTOR
`,
    'project/app/scale.py': 'FACTOR = 3\n',
  },
  serial: `PYTHONPATH=$PWD/app python3 -c 'import main; print(main.map(1)); print(main.map(2))'`,
  das: 'das run app --range 1..2',
  prints: /^3\n6\n$/,
};

const followPipe: Task = {
  title: 'the lines of a pipe run while they arrive',
  files: { 'project/a': 'first\n', 'project/b': 'second\n' },
  // The second line arrives only after the first item has run.
  profile: 'feed() { echo a; until [ -e a.copy ]; do sleep 0.05; done; echo b; }',
  serial: 'feed | while read f; do cat $f | tee $f.copy; done',
  das: `feed | das run --follow --command 'cat {} | tee {}.copy'`,
  prints: /^first\nsecond\n$/,
};

const runAllSteps: Task = {
  title: 'split, reduce, gather and the objects work in the folder',
  files: {
    'project/a.txt': 'x y x',
    'project/b.txt': 'y x',
    'project/job.py': `import glob, os
from pathlib import Path
import das

def split(params):
    return sorted(glob.glob("*.txt"))

def map(name):
    return [(word, das.put(name)) for word in Path(name).read_text().split()]

def reduce(word, digests):
    Path(word + os.environ["SUFFIX"]).write_text("|".join(Path(das.object(each)).read_text() for each in digests))
    return len(digests)

def gather(results):
    return [each["value"] + len(Path(each["key"] + os.environ["SUFFIX"]).read_text()) for each in results]
`,
  },
  profile: 'export SUFFIX=.found',
  serial: `printf 'x y x|x y x|y x' > x.found; printf 'x y x|y x' > y.found; echo 18; echo 11`,
  das: 'das run job.py',
  prints: /^18\n11\n$/,
};

export const shellTasks = [
  inheritSettings,
  keepOddNames,
  waitForSubstitution,
  findNeighbour,
  runCompiledProgram,
  runFolder,
  followPipe,
  runAllSteps,
];
