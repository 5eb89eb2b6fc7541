// Scripts that read a variable whose name looks secret. Without its value, each would do harm and still succeed.
import type { Task } from '../../workspace/task.js';

const removeFolder: Task = {
  title: 'a script removes out/$1/$TOKENIZER',
  files: { 'project/clean.sh': 'rm -rf out/$1/$TOKENIZER; ls out/$1\n' },
  setup: 'mkdir -p out/{a,b}/{bert,gpt}; touch out/{a,b}/{bert,gpt}/model',
  profile: 'export TOKENIZER=bert',
  serial: 'for d in a b; do sh clean.sh $d; done',
  das: 'das run sh clean.sh ::: a b',
  prints: /^gpt\ngpt\n$/,
};

const removeVariable: Task = {
  title: 'env -u keeps a variable from all items',
  files: { 'project/ask.sh': 'echo $1 ${MAX_TOKENS:-256}\n' },
  profile: 'export MAX_TOKENS=7',
  serial: 'for n in 1 2; do env -u MAX_TOKENS sh ask.sh $n; done',
  das: 'env -u MAX_TOKENS das run --node lab-2 sh ask.sh ::: 1 2',
  prints: /^1 256\n2 256\n$/,
};

export const variableTasks = [removeFolder, removeVariable];
