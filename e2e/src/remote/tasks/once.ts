// Commands that run once, on the node that they name.
import type { Task } from '../../workspace/task.js';

const createTask = (title: string, before: string, command: string, rest: Pick<Task, 'prints' | 'code'>): Task => ({
  title,
  files: { 'project/run.log': 'old\n' },
  serial: `${before} sh -c '${command}'`,
  das: `${before} das exec --node lab-2 --stdin -- sh -c '${command}'`,
  ...rest,
});

export const onceTasks = [
  createTask('das exec returns the files of a command that fails', ': |', 'echo new >> run.log; cat run.log; exit 3', {
    prints: /^old\nnew\n$/,
    code: 3,
  }),
  createTask('das exec passes its input to the command', 'seq 3 |', 'sort -r | tee sorted', { prints: /^3\n2\n1\n$/ }),
];
