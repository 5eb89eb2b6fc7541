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
