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

const encrypt: Task = {
  title: 'openssl encrypts with $BACKUP_PASSWORD',
  files: {
    'project/a': 'diary\n',
    'project/seal.sh':
      'openssl enc -aes-256-cbc -pbkdf2 -nosalt -a -pass "pass:$BACKUP_PASSWORD" -in $1 | tee $1.enc\n',
  },
  profile: 'export BACKUP_PASSWORD=sesame',
  serial: 'sh seal.sh a',
  das: 'das run sh seal.sh ::: a',
  prints: /^\S{22}==\n$/,
};

const readLimit: Task = {
  title: '$MAX_TOKENS replaces a default',
  files: { 'project/ask.sh': 'echo $1 ${MAX_TOKENS:-256}\n' },
  profile: 'export MAX_TOKENS=7',
  serial: 'for n in 1 2; do sh ask.sh $n; done',
  das: 'das run sh ask.sh ::: 1 2',
  prints: /^1 7\n2 7\n$/,
};

const removeVariable: Task = {
  ...readLimit,
  title: 'env -u keeps a variable from all items',
  serial: 'for n in 1 2; do env -u MAX_TOKENS sh ask.sh $n; done',
  das: 'env -u MAX_TOKENS das run --node lab-2 sh ask.sh ::: 1 2',
  prints: /^1 256\n2 256\n$/,
};

export const variableTasks = [removeFolder, encrypt, readLimit, removeVariable];
