import { listCommandWords } from './command-words.js';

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
