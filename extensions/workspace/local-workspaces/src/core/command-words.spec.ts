import { listCommandWords, listPathTexts, splitShellWords } from './command-words.js';

it.each([
  ['grep -c x v/bin/python3', ['grep']],
  [': {#}; A=1 B="x y" v/bin/python3 fit.py | sort && echo $(date)', [':', 'v/bin/python3', 'sort', 'echo', 'date']],
  [`echo 'a; b' "c \\" | d" e\\;f # g; h`, ['echo']],
  ['a >| b >& c', ['a']],
  ['"a"b c; d"e"', []],
  ['cat <<END\n./tool\nEND', ['cat']],
  ['files=(./tool)', []],
  ['a; cd /opt && ./tool', ['a']],
])('the commands of %j begin with %j', (text, words) => expect(listCommandWords(text)).toEqual(words));

it.each([
  [`cat "a b" c\\ d>'e' # f`, ['cat', 'a b', 'c d', 'e']],
  ['ls $(pwd)/data', ['ls', '$', 'pwd', '?/data']],
  ['', []],
])('splits %s into words', (text, words) => expect(splitShellWords(text)).toEqual(words));

it.each([
  ['--out=~/a', '/h/a'],
  ['-I${HOME}/a', '/h/a'],
  ['-I/a', '/a'],
  ['cat $HOME/$B', '/h/$B'],
])('finds a path in %s', (word, path) => expect(listPathTexts(word, { HOME: '/h' })).toContain(path));
