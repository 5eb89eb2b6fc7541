// Tasks in which `das exec` is the shell of GNU make.
import type { Task } from '../task.js';

/** Fails unless the recipe runs where the test intends. */
const checkPlace = '@test "$${DAS_JOB:+das}" = "$(PLACE)"';

const files = {
  'project/Makefile': `export GREETING = hello
all: a.up b.up
\t$(MAKE) -C sub
%.up: %.txt
\t@tr a-z A-Z < $< > $@
broken: a.up
\t${checkPlace}; echo half > $@; echo failing; exit 3
\techo not reached
`,
  'project/sub/Makefile': `both.sh:
\t${checkPlace}; cat ../*.up > $@; chmod +x $@; echo "$$GREETING from $\${PWD##*/} at level $$MAKELEVEL"
`,
  'project/a.txt': 'a\n',
  'project/b.txt': 'b\n',
};

const throughDas = `SHELL=das .SHELLFLAGS='exec -- sh -c' PLACE=das`;

export const makeTasks: Task[] = [
  {
    title: 'make -j2 builds the same files, also in a sub-make',
    files,
    serial: 'make -j2',
    das: `make -j2 ${throughDas}`,
    prints: /^hello from sub at level 2$/m,
  },
  {
    title: 'make stops at a failing recipe, and names its exit code',
    files,
    serial: 'make broken 2>&1',
    das: `make broken ${throughDas} 2>&1 | grep -v '^note: .*waiting'; exit $PIPESTATUS`,
    prints: /^failing\nmake: .* Error 3\n$/,
    code: 2,
  },
];
