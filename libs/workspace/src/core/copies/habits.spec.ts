import { Habits } from './habits.js';

function learn(items: string[], used: string[]): Habits {
  const habits = new Habits();
  used.forEach(habits.watch(items));
  return habits;
}

it.each([
  ['/p/out/17.png', '/p/out/8.png'],
  ['/p/out/17.jpg.gz', '/p/out/8.jpg.gz'],
  ['/p/out/small_17-x.jpg', '/p/out/small_8-x.jpg'],
  ['/p/17/log', '/p/8/log'],
  ['/p/171.txt', '/p/171.txt'],
])('derives from %s the path %s', (used, expected) => {
  expect(learn(['/p/1.jpg', '/p/17.jpg'], [used]).foresee(['/p/8.jpg'])).toEqual(['/p/8.jpg', expected]);
});

it('asks for many items only if items have named files', () => {
  const items = Array.from({ length: 100 }, (_, at) => `/p/${at}`);
  expect([learn(['/p/a'], []).foresee(items), learn(['/p/a'], ['/p/a']).foresee(items)]).toEqual([[], items]);
});

it('derives no invalid path', () => {
  expect(learn(['/p/a.txt'], ['/p/a/x']).foresee(['/p/...', '/'])).toEqual(['/p/...']);
});
