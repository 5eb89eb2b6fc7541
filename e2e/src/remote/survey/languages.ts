// Interpreters, compilers and package managers.
import { type Program, texts } from './program.js';

const sources = {
  'project/a.c': '#include <stdio.h>\nint main(void) { printf("a %d\\n", LEVEL); }\n',
  'project/b.c': '#include <stdio.h>\nint main(void) { printf("b %d\\n", LEVEL); }\n',
};
const nodeProject = {
  ...texts,
  '.npmrc': 'loglevel=silent\nupdate-notifier=false\n',
  'project/package.json': '{"name": "p", "scripts": {"count": "count"}, "dependencies": {"count": "file:count"}}',
  'project/count/package.json': '{"name": "count", "version": "1.0.0", "bin": "count.js"}',
  'project/count/count.js': `#!/usr/bin/env node\nconsole.log(require('fs').statSync(process.argv[2]).size);\n`,
};
const createCrate = (name: string) => ({
  [`project/${name}/Cargo.toml`]: `[package]\nname = "${name}"\nversion = "0.1.0"\n`,
  [`project/${name}/src/main.rs`]: 'fn main() { println!("{}", env!("GREETING")); }\n',
});

export const languagePrograms: Program[] = [
  {
    title: 'Python',
    needs: ['python'],
    settings: '~/.local/lib',
    files: texts,
    setup:
      'd=$(python3 -m site --user-site); mkdir -p $d; echo "import sys; print(len(open(sys.argv[1]).read()))" > $d/size.py',
    command: 'python3 -m size {}.txt',
    prints: /^11\n14\n$/,
  },
  {
    title: 'pytest',
    needs: ['pytest'],
    settings: '~/pytest.ini',
    files: {
      'pytest.ini': '[pytest]\npython_functions = check_*\n',
      'project/test_a.py': 'def check_file(tmp_path):\n    (tmp_path / "x").write_text("x")\n',
      'project/test_b.py': 'def check_one(): pass\ndef check_two(): pass\n',
    },
    command: 'python3 -m pytest -q test_{}.py | grep -o "[0-9] passed"',
    varying: /^\.pytest_cache/,
    prints: /^1 passed\n2 passed\n$/,
    expected: 'hint',
  },
  {
    title: 'uv',
    needs: ['uv'],
    settings: '~/.config/uv/uv.toml',
    files: {
      '.config/uv/uv.toml': 'offline = true\npython-preference = "only-system"\n',
      'project/pyproject.toml': '[project]\nname = "p"\nversion = "1"\nrequires-python = ">=3.9"\n',
      'project/main.py': 'import sys\nprint(sys.argv[1], sys.prefix.endswith(".venv"))\n',
    },
    setup: '$PROGRAMS/uv sync',
    profile: 'PATH=$PATH:$PROGRAMS',
    command: 'uv run main.py {}',
    prints: /^a True\nb True\n$/,
    failsOnHost: /an item writes \.venv/,
  },
  {
    title: 'R',
    needs: ['r'],
    settings: '~/.Rprofile',
    files: {
      ...texts,
      '.Rprofile': 'options(digits = 3)\n',
      'project/fit.R': 'print(pi * length(readLines(commandArgs(TRUE))))\n',
    },
    command: 'Rscript fit.R {}.txt',
    prints: /^\[1\] 6.28\n\[1\] 9.42\n$/,
  },
  {
    title: 'npx',
    needs: ['npm'],
    settings: '~/.npmrc',
    files: nodeProject,
    setup: 'npm install --offline',
    command: 'npx count {}.txt',
    prints: /^11\n14\n$/,
    failsOnHost: /an item writes ~\/\.npm/,
  },
  {
    title: 'pnpm',
    needs: ['pnpm'],
    settings: '~/.npmrc',
    files: nodeProject,
    setup: '$PROGRAMS/pnpm install --offline',
    profile: 'PATH=$PATH:$PROGRAMS',
    command: 'pnpm --silent run count {}.txt',
    prints: /^11\n14\n$/,
    failsOnHost: /lacks count/,
  },
  {
    title: 'Go',
    needs: ['go'],
    settings: '~/.config/go/env',
    files: {
      '.config/go/env': 'GOFLAGS=-ldflags=-X=main.greeting=hello\n',
      'project/go.mod': 'module p\n',
      'project/main.go':
        'package main\nimport "os"\nvar greeting string\nfunc main() { os.Stdout.WriteString(greeting + " " + os.Args[1] + "\\n") }\n',
    },
    setup: 'go run . warm',
    command: 'go run . {}',
    prints: /^hello a\nhello b\n$/,
  },
  {
    title: 'Cargo',
    needs: ['cargo'],
    settings: '~/.cargo/config.toml',
    files: { '.cargo/config.toml': '[env]\nGREETING = "hello"\n', ...createCrate('a'), ...createCrate('b') },
    command: 'cd {} && cargo run --quiet --offline',
    varying: /^[ab]\/target\//,
    prints: /^hello\nhello\n$/,
    failsOnHost: /an item creates a hard link/,
  },
  {
    title: 'ccache',
    needs: ['ccache', 'gcc'],
    settings: '~/.config/ccache/ccache.conf',
    files: { ...sources, '.config/ccache/ccache.conf': 'max_size = 1G\n' },
    setup: 'ccache gcc -DLEVEL=1 -c a.c; rm a.o',
    command: 'ccache gcc -DLEVEL=1 -c {}.c && gcc -o {} {}.o && ./{}',
    prints: /^a 1\nb 1\n$/,
  },
  {
    title: 'make and GCC',
    needs: ['make', 'gcc'],
    settings: '~/.config/local.mk',
    files: {
      ...sources,
      '.config/local.mk': 'CFLAGS = -DLEVEL=3\n',
      'project/Makefile': '-include ~/.config/local.mk\n',
    },
    command: 'make -s {} && ./{}',
    prints: /^a 3\nb 3\n$/,
    expected: 'hint',
  },
  {
    title: 'Java',
    needs: ['java'],
    settings: '~/.config/java.options',
    files: {
      '.config/java.options': '-Dgreeting=hello\n',
      'project/Greet.java':
        'class Greet { public static void main(String[] w) { System.out.println(System.getProperty("greeting") + w[0]); } }\n',
    },
    setup: 'javac Greet.java',
    profile: 'export JDK_JAVA_OPTIONS=@$HOME/.config/java.options',
    command: 'java Greet {}',
    prints: /^helloa\nhellob\n$/,
    failsOnHost: /could not open \S+java\.options/,
  },
  {
    title: 'perl -i.bak',
    needs: [],
    settings: '~/perl5',
    files: { ...texts, 'perl5/lib/perl5/Shout.pm': 'sub shout { uc shift } 1;\n' },
    profile: 'export PERL5LIB=~/perl5/lib/perl5',
    command: 'perl -MShout -i.bak -pe "\\$_ = shout \\$_" {}.txt && cat {}.txt',
    prints: /^PEAR\n/,
    expected: 'home',
  },
  {
    title: 'Ruby',
    needs: ['ruby'],
    settings: '~/.local/share/gem',
    files: {
      ...texts,
      'project/shout.gemspec':
        'Gem::Specification.new("shout", "1") { |s| s.summary = s.author = "x"; s.files = ["lib/shout.rb"] }\n',
      'project/lib/shout.rb': 'puts ARGF.read.upcase\n',
    },
    setup: 'gem build shout.gemspec; gem install --user-install --local --no-document shout-1.gem; rm -r lib shout*',
    command: 'ruby -rshout -e "" {}.txt',
    prints: /^PEAR\n/,
  },
  {
    title: 'PHP',
    needs: ['php'],
    settings: '~/.config/php/php.ini',
    files: { '.config/php/php.ini': 'precision = 3\n', 'project/pi.php': '<?php echo $argv[1], M_PI, "\\n";\n' },
    profile: 'export PHPRC=~/.config/php',
    command: 'php pi.php {}',
    prints: /^a3.14\nb3.14\n$/,
  },
];
