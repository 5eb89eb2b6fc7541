// Tasks that depend on the person's environment, and need only small programs.
import type { Task } from '../task.js';

const sortInSwedish: Task = {
  title: 'sort uses a locale that exists only in the home',
  files: { 'project/a.txt': 'ära\nZorn\nzon\napa\n', 'project/b.txt': 'öl\nOst\nål\nvin\n' },
  // The node cannot have a locale of this name. Latin-1 compiles much faster than UTF-8.
  setup: `mkdir ~/locales; localedef -i sv_SE -f ISO-8859-1 ~/locales/sv_HOME
for f in *.txt; do iconv -f utf8 -t latin1 $f > \${f%.txt}.words; done`,
  profile: 'unset LC_ALL; export LOCPATH=~/locales LANG=sv_HOME',
  serial: 'for f in *.words; do sort $f | tee ${f%.*}.sorted | iconv -f latin1 -t utf8; done',
  das: `das run --files *.words --command 'sort {} | tee {.}.sorted | iconv -f latin1 -t utf8'`,
  prints: /^apa\nzon\nZorn\nära\nOst\nvin\nål\nöl\n$/,
};

const packWithOwnTool: Task = {
  title: 'a tool in ~/.local/bin runs find and tar on folders',
  files: {
    '.local/bin/pack': `#!/bin/sh
find "$1" -type f | sort
tar -c -f "$1.tar" --sort=name "$1"
`,
    'project/one/a.txt': 'a\n',
    'project/one/deep/b.txt': 'b\n',
    'project/two words/run.sh': 'true\n',
  },
  setup: 'chmod +x ~/.local/bin/pack two*/run.sh; ln -s a.txt one/link; mkdir one/empty',
  profile: 'PATH=~/.local/bin:$PATH',
  serial: 'for d in *; do pack "$d"; done',
  das: 'ls | das run --command -- pack {}',
  prints: /^one\/a.txt\none\/deep\/b.txt\ntwo words\/run.sh\n$/,
};

const printBytes: Task = {
  title: 'binary and large output arrives unchanged',
  files: { 'project/a.txt': '3\n', 'project/b.txt': '900000\n' },
  serial: 'for f in *.txt; do seq $(cat $f) | gzip -1n; done | cksum',
  das: `das run 'seq $(cat {}) | gzip -1n' ::: *.txt | cksum`,
  prints: /^\d+ \d{7}\n$/,
};

const readBlocks: Task = {
  title: 'a command reads the small and the large blocks of --pipe',
  serial: 'seq 100000 | cksum; seq 100001 100003 | cksum',
  das: 'seq 100003 | das run --pipe -N 100000 cksum',
  prints: /^\d+ 588895\n\d+ 21\n$/,
};

export const smallTasks = [readBlocks, sortInSwedish, packWithOwnTool, printBytes];
