// Tasks that use paths outside the project. The table of paths permits them without a flag.
import type { Task } from '../../workspace/task.js';

const files = {
  'texts/a.txt': 'colour one\n',
  'texts/b.txt': 'colour two\n',
  'texts/a.title': 'A\n',
  'texts/b.title': 'B\n',
};

export const pathTasks: Task[] = [
  {
    title: 'sed -i edits items behind a link outside the project',
    files,
    setup: 'ln -s texts ../link',
    serial: 'for f in ../link/*.txt; do sed -i s/ou/o/ $f; done; cat ../link/*.txt',
    das: 'das run sed -i s/ou/o/ ::: ../link/*.txt && cat ../link/*.txt',
    prints: /^color one\ncolor two\n$/,
  },
  {
    title: 'the items of a stream grant their siblings, and a word with a placeholder its path',
    files: { ...files, 'out/old': '' },
    serial: 'for n in a b; do cat ~/texts/$n.title ~/texts/$n.txt > ../out/$n.txt; done; cat ../out/*',
    das: `ls ~/texts/*.txt | das run --follow 'cat {.}.title {} > ../out/{/}' && cat ../out/*`,
    prints: /^A\ncolour one\nB\n/,
  },
  {
    title: 'a column of a table names files',
    files: { ...files, 'project/list.csv': 'n,path\n1,../texts/a.txt\n2,../texts/b.txt\n' },
    serial: 'cat ../texts/*.txt',
    das: `das run --input list.csv 'cat {path}'`,
    prints: /^colour one\ncolour two\n$/,
  },
  {
    title: 'a new folder in /tmp returns, and later parts can use it',
    profile: 'export NAME=$(basename $(mktemp -u))',
    serial: 'seq 0 3',
    das: `das run -j 1 --range 0:4 --set items-per-part=1 --command 'cd /tmp; mkdir -p $NAME; echo {} > $NAME/{}' &&
  cat /tmp/$NAME/*; rm -r /tmp/$NAME`,
    prints: /^0\n1\n2\n3\n$/,
  },
  {
    title: 'a call reads a hidden file that the program has written after an earlier call',
    files: {
      'project/main.py': `import das_node, json, os, pathlib
def read():
    path = pathlib.Path.home() / ".jq"
    return path.read_text() if path.exists() else "missing"
with das_node.Executor(cluster=das_node.Cluster(labels=json.loads(os.environ["LABELS"]))) as pool:
    print(pool.submit(read).result())
    (pathlib.Path.home() / ".jq").write_text("new")
    print(pool.submit(read).result())
`,
    },
    serial: 'echo missing; printf new > ~/.jq; echo new',
    das: 'python3 main.py',
    prints: /^missing\nnew\n$/,
  },
  {
    title: 'a script outside the project imports its neighbours',
    files: {
      'Downloads/s.py': 'from tools.sums import double\ndef map(item): return double(item)\n',
      'Downloads/tools/sums.py': 'def double(n): return 2 * n\n',
    },
    serial: 'seq 0 2 2',
    das: 'das run ~/Downloads/s.py --range 0:2',
    prints: /^0\n2\n$/,
  },
  {
    title: 'the arguments of calls in Python name files',
    files: {
      ...files,
      'project/main.py': `import das_node, json, os, pathlib
cluster = das_node.Cluster(labels=json.loads(os.environ["LABELS"]))
print(*cluster.map(pathlib.Path.read_text, sorted(pathlib.Path.home().glob("texts/*.txt"))), sep="", end="")
`,
    },
    serial: 'cat ../texts/*.txt',
    das: 'python3 main.py',
    prints: /^colour one\ncolour two\n$/,
  },
];
