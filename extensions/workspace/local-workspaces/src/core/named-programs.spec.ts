import { commandSchema } from '@das/contracts';
import { listNamedPrograms } from './named-programs.js';

const variables = { TOOL: 'jq', 'BASH_FUNC_count%%': '() {  jq . "$1" | wc -l\n}' };
const code = { language: 'command', filename: 'command', digest: 'd' } as const;
const list = (shellText: string): string[] => listNamedPrograms({ code, shellText, variables });

it.each([
  'jq .[] {} | wc -l',
  'cd data && cat {} 2>&1 |jq .',
  'LC_ALL=C <{} "jq" .',
  'if ! jq . {}; then :; fi',
  'echo "items: $(cat "{}" | jq length)"',
  'echo `jq . {}`',
  'diff <(jq . {}) old',
  'cat {} | \\\n  jq .',
  'ls {} | timeout 5 xargs -n1 jq .',
  "sh -c 'cat $0 | jq .' {}",
  '"$TOOL" . {}',
  'count {}',
])('finds jq in %j', (text) => expect(list(text)).toContain('jq'));

it.each(['tool jq {}', "tool 'a|jq' {}", 'tool > jq', 'tool # ; jq', "tool '$(jq)'"])(
  'takes no argument for a program in %j',
  (text) => expect(list(text)).toEqual(['tool']),
);

it('finds the programs of a command without a shell', () => {
  const command = commandSchema.parse({ run: 'words', words: ['nice', 'jq'] });
  expect(listNamedPrograms({ code: { ...code, command }, variables })).toEqual(['nice', 'jq']);
});
