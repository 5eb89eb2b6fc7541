// Tasks that change their inputs, or need a flag to run on a copy.
import type { Task } from '../../workspace/task.js';

const files = { 'project/a.txt': 'colour one\n', 'project/b.txt': 'colour two\n' };

export const writeTasks: Task[] = [
  {
    title: 'gzip replaces its input',
    files,
    serial: 'for f in *.txt; do gzip $f; done; zcat *.gz',
    das: 'das run --files *.txt --command -- gzip {} && zcat *.gz',
    prints: /^colour one\ncolour two\n$/,
  },
  {
    title: 'sed -i edits its input, which stays executable',
    files,
    setup: 'chmod +x a.txt',
    serial: 'for f in *.txt; do sed -i s/ou/o/ $f; done; cat *.txt',
    das: 'das run --files *.txt --command -- sed -i s/ou/o/ {} && cat *.txt',
    prints: /^color one\ncolor two\n$/,
  },
  {
    title: 'gzip replaces a file that its item does not name',
    files,
    serial: 'for f in a b; do gzip $f.txt; done; zcat *.gz',
    das: "das run 'gzip {}.txt' ::: a b && zcat *.gz",
    prints: /^colour one\ncolour two\n$/,
  },
  {
    title: 'all items append to one new file',
    serial: 'for n in 1 2 3 4; do echo $n >> all.txt; done; cat all.txt',
    // With both machines, the copy can find the file empty, which is a conflict. Its part began while node-1 was drained, so it fails the job.
    das: `das run --set items-per-part=1 '(sleep {}; echo {#}) >> all.txt' ::: 0.3 0.2 0.1 0 || { [ -z "$LABELS" ] && das retry last; } &&
sort -o all.txt all.txt; cat all.txt`,
    prints: /^1\n2\n3\n4\n$/,
  },
  {
    title: 'the items rename a folder, make a link, and copy a file with its time',
    files: { 'project/a/x': 'one\n', 'project/b/x': 'two\n' },
    profile: 'touch -d @1500000000.123456789 ?/x',
    serial: 'for d in a b; do mv $d $d.d; ln -s $d.d $d; cp -p $d/x $d/y; done; date -r b/y +%N',
    das: "das run 'mv {} {}.d; ln -s {}.d {}; cp -p {}/x {}/y' ::: a b && date -r b/y +%N",
    prints: /^123456789\n$/,
  },
  {
    title: '--include and --env let a hidden file, a folder outside the project and a secret travel',
    files: { '.reportrc': 'landscape\n', 'reports/old.txt': 'old\n' },
    profile: 'export API_KEY=sesame',
    serial: 'for n in 0 1; do (cat ~/.reportrc; echo $API_KEY) > ~/reports/$n.txt; done; cat ~/reports/1.txt',
    das: `das run --range 0:2 --include ~/reports:rw --env API_KEY \\
  --command '(cat ~/.reportrc; echo $API_KEY) > ~/reports/{}.txt' && cat ~/reports/1.txt`,
    prints: /^landscape\nsesame\n$/,
  },
];
