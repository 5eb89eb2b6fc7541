import { PathPatterns } from './path-patterns.js';

function learn(items: string[], used: string[]): PathPatterns {
  const patterns = new PathPatterns();
  used.forEach(patterns.watch(items));
  return patterns;
}

it.each([
  ['/p/out/17.png', '/p/out/8.png'],
  ['/p/out/17.jpg.gz', '/p/out/8.jpg.gz'],
  ['/p/out/small_17-x.jpg', '/p/out/small_8-x.jpg'],
  ['/p/17/log', '/p/8/log'],
  ['/p/171.txt', '/p/171.txt'],
])('derives from %s the path %s', (used, expected) => {
  expect(learn(['/p/1.jpg', '/p/17.jpg'], [used]).predict(['/p/8.jpg'])).toEqual([expected]);
});

it('derives no invalid path', () => {
  expect(learn(['/p/a.txt'], ['/p/a/x']).predict(['/p/...', '/'])).toEqual([]);
});

it('learns no pattern from the path of an item', () => {
  expect(learn(['/p/a'], ['/p/a']).predict(['/p/b'])).toEqual([]);
});
