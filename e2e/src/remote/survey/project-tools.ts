// Tools that find the files of their project by themselves, so the command does not name them.
import type { Program } from './program.js';

const createPaper = (text: string): string =>
  `\\documentclass{article}\\input{parts/macros}\\begin{document}\\house{${text}}\\end{document}\n`;

export const projectPrograms: Program[] = [
  {
    title: 'Black with pyproject.toml',
    needs: ['black'],
    files: {
      'project/pyproject.toml': '[tool.black]\nskip-string-normalization = true\n',
      'project/src/a.py': "x='a'\n",
      'project/src/b.py': "y=['b',1]\n",
    },
    command: 'black -q src/{}.py && cat src/{}.py',
    prints: /^x = 'a'\ny = \['b', 1\]\n$/,
    expected: 'home',
  },
  {
    title: 'clang-format with .clang-format',
    needs: ['clang-format'],
    files: {
      'project/.clang-format': 'IndentWidth: 7\nAllowShortFunctionsOnASingleLine: None\n',
      'project/src/a.c': 'int a(){return 1;}\n',
      'project/src/b.c': 'int b(){return 2;}\n',
    },
    // The file with the style is in a parent of the working directory.
    setup: 'mkdir .git',
    profile: 'cd src',
    command: 'clang-format -i {}.c && cat {}.c',
    prints: /^int a\(\) {\n {7}return 1;/,
  },
  {
    title: 'Sass with @import',
    needs: ['sass'],
    files: {
      'project/theme/_colors.scss': '$main: #123456;\n',
      'project/a.scss': '@import "theme/colors";\na { color: $main; }\n',
      'project/b.scss': '@import "theme/colors";\nb { background: $main; }\n',
    },
    command: 'sassc -t compressed {}.scss {}.css && cat {}.css',
    prints: /^a{color:#123456}\nb{background:#123456}\n$/,
  },
  {
    title: 'LaTeX with \\input',
    needs: ['latex'],
    files: {
      'project/parts/macros.tex': '\\newcommand\\house[1]{\\typeout{house #1}#1}\n',
      'project/a.tex': createPaper('one'),
      'project/b.tex': createPaper('two'),
    },
    profile: 'export SOURCE_DATE_EPOCH=1 FORCE_SOURCE_DATE=1',
    command: 'pdflatex -interaction=nonstopmode {}.tex | grep ^house',
    varying: /\.log$/,
    prints: /^house one\nhouse two\n$/,
  },
  {
    title: 'pytest with conftest.py',
    needs: ['pytest'],
    files: {
      'project/conftest.py': `import pathlib
def pytest_generate_tests(metafunc):
    metafunc.parametrize("case", sorted(pathlib.Path("cases").glob("*")))\n`,
      'project/cases/one': '1',
      'project/cases/two': '2',
      'project/tests/test_a.py': 'def test_size(case): assert case.stat().st_size\n',
      'project/tests/test_b.py': 'def test_name(case): pass\ndef test_text(case): assert case.read_text()\n',
    },
    command: 'python3 -m pytest -q tests/test_{}.py | grep -o "[0-9] passed"',
    varying: /^\.pytest_cache/,
    prints: /^2 passed\n4 passed\n$/,
  },
];
