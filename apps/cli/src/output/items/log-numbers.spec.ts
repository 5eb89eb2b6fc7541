import { checkLogNumbers } from './log-numbers.js';

async function* listOne(template: string) {
  yield (slot: number) => template.replaceAll('{%}', `${slot}`);
}
const check = (template: string, logged: string): Promise<void> =>
  checkLogNumbers(`1\t:\t1.000\t0.001\t0\t0\t0\t0\t${logged}\n`, listOne(template));

it.each([
  ['echo {%} 2', 'echo 1 2'],
  ['echo {%} 2', 'echo 2 2'],
  ['echo 1{%}7 {%}', "echo '1127' 12"],
])('accepts any slot in the log: %s as %s', async (template, logged) => {
  await expect(check(template, logged)).resolves.toBeUndefined();
});

it.each([
  ['echo {%} 2', 'echo 2 3'],
  ['echo {%} 2', 'echo x 2'],
  ['echo {%} a {%}', 'echo 2 a 3'],
  ['echo 1', 'echo 2'],
])('refuses another difference: %s as %s', async (template, logged) => {
  await expect(check(template, logged)).rejects.toThrow(`the joblog has \`${logged}\``);
});
