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
    title: '--include and --env let a hidden file, a folder outside the project and a secret travel',
    files: { '.reportrc': 'landscape\n', 'reports/old.txt': 'old\n' },
    profile: 'export API_KEY=sesame',
    serial: 'for n in 0 1; do (cat ~/.reportrc; echo $API_KEY) > ~/reports/$n.txt; done; cat ~/reports/1.txt',
    das: `das run --range 0:2 --include ~/reports:rw --env API_KEY \\
  --command '(cat ~/.reportrc; echo $API_KEY) > ~/reports/{}.txt' && cat ~/reports/1.txt`,
    prints: /^landscape\nsesame\n$/,
  },
];
