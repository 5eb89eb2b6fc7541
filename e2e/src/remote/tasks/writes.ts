// Tasks that share a file, or need a flag to run remotely.
import type { Task } from '../../workspace/task.js';

export const writeTasks: Task[] = [
  {
    title: 'all items append to one new file',
    serial: 'for n in 1 2 3 4; do echo $n >> all.txt; done; cat all.txt',
    das: `das run --set items-per-part=1 '(sleep {}; echo {#}) >> all.txt' ::: 0.3 0.2 0.1 0 &&
sort -o all.txt all.txt; cat all.txt`,
    prints: /^1\n2\n3\n4\n$/,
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
