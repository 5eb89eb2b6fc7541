import { type ProjectDisk, chooseProject } from './project-choice.js';

/** A number is the size of a file (bytes). */
interface Tree {
  readonly [name: string]: Tree | number;
}

const megabyte = 1_000_000;
const repeat = (count: number, pattern: string, node: Tree | number = 1): Tree =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [pattern.replace('#', `${at}`), node]));
const sources = { 'train.py': 1, src: { deep: { 'model.py': 1 } }, results: {} };
const sourcePaths = ['train.py', 'src', 'src/deep', 'src/deep/model.py', 'results'];

/** Chooses from the project `/p`, in which the name `secret` is private, `out` is excluded and `gone` has disappeared. */
function choose(tree: Tree, folder = '/p') {
  const calls = { listings: 0, names: 0, inspections: 0 };
  const find = (path: string) =>
    path
      .split('/')
      .slice(2)
      .reduce<Tree | number>((node, name) => (node as Tree)[name]!, tree);
  const disk: ProjectDisk = {
    list(path, namesMax) {
      const node = find(path) as Tree;
      const names = Object.keys(node);
      calls.listings += 1;
      calls.names += Math.min(names.length, namesMax);
      if (names.length > namesMax) return undefined;
      return names.map((name) => ({ path: `${path}/${name}`, isFolder: typeof node[name] !== 'number' }));
    },
    inspect({ path, isFolder }) {
      calls.inspections += 1;
      if (path.endsWith('/gone')) return undefined;
      if (path.endsWith('/secret')) return 'private';
      if (path.endsWith('/out')) return 'withoutContent';
      return isFolder ? 0 : (find(path) as number);
    },
  };
  const { paths, omissions } = chooseProject('/p', folder, disk);
  return { paths: paths.map((path) => path.slice(3)), stays: omissions.map(({ path }) => path.slice(3)), calls };
}

it.each<[string, Tree, number]>([
  ['large files', { ...sources, 'a.bin': 30 * megabyte, data: { b: 19 * megabyte } }, 8],
  ['5,000 files', repeat(5_000, '#.txt'), 5_000],
  ['5,000 folders', { a: repeat(1_300, '#', {}), b: repeat(1_300, '#', {}), c: repeat(2_397, '#', {}) }, 5_000],
])('sends all of a project that fits, with %s', (_, tree, count) => {
  const { paths, stays } = choose(tree);
  expect(stays).toEqual([]);
  expect(paths).toHaveLength(count);
});

it('sends each folder before its content, and reports each private entry once', () => {
  const { paths, stays } = choose({ secret: { a: 1 }, gone: 1, d: { secret: 1, e: { f: 1 }, ...repeat(99, '#') } });
  expect(paths.filter((path) => !/\d/.test(path))).toEqual(['d', 'd/e', 'd/e/f']);
  expect(stays).toEqual(['secret', 'd/secret']);
});

it('sends an excluded folder empty, and does not read it', () => {
  const { paths, stays, calls } = choose({ out: { a: 1 }, d: { out: { b: 1 } } });
  expect(paths).toEqual(['out', 'd', 'd/out']);
  expect(stays).toEqual(['out', 'd/out']);
  expect(calls.listings).toBe(2);
});

it('prefers the small files of the working directory and its parents, and then the smallest folders', () => {
  const small = { a: 10 * megabyte };
  const medium = { a: 20 * megabyte };
  const large = { a: 25 * megabyte };
  const work = { ...repeat(10, '#.csv', megabyte), 'weights.pt': 15 * megabyte, medium };
  const { paths, stays } = choose({ large, 'pyproject.toml': 1, work, small }, '/p/work');
  expect(paths).toEqual(expect.arrayContaining(['pyproject.toml', 'work/9.csv', 'small/a', 'work/medium/a', 'large']));
  expect(stays).toEqual(['large', 'work/weights.pt']);
});

it.each<[string, Tree, string]>([
  ['a file of 100 GB', { data: { 'a.csv': 1, 'b.csv': 1e11, small: { c: 1 } } }, 'data'],
  ['one folder of 200,000 files', { data: repeat(200_000, '#') }, 'data'],
  ['2,000 folders of 100 files', { data: repeat(2_000, '#', repeat(100, '#')) }, 'data'],
  ['200,000 images next to the script', repeat(200_000, '#.jpg'), '*.jpg'],
  ['200,000 numbered parts next to the script', repeat(200_000, 'part.#'), '*'],
  ['3 small and 30 large tables', { ...repeat(3, 's#.csv'), ...repeat(30, '#.csv', 2 * megabyte) }, '*.csv'],
  ['60 MB of small files next to the script', repeat(60, '#.csv', megabyte), '*.csv'],
])('sends the sources, and no share of the data, from a project with %s', (_, data, name) => {
  const { paths, stays } = choose({ ...data, ...sources });
  expect(paths.filter((path) => path !== 'data').sort()).toEqual(sourcePaths.toSorted());
  expect(stays).toEqual([name]);
});

it.each<[string, Tree]>([
  ['2,000 folders of 100 files', repeat(2_000, 'd#', repeat(100, '#'))],
  ['100 folders of 4,000 files', repeat(100, 'd#', repeat(4_000, '#'))],
  ['a billion files', repeat(1_000, 'd#', repeat(1_000, '#', repeat(1_000, '#')))],
])('finds the sources with a limited number of calls next to %s', (_, data) => {
  const { paths, calls } = choose({ ...data, ...sources });
  expect(paths).toEqual(expect.arrayContaining(sourcePaths));
  expect(paths.length).toBeLessThanOrEqual(5_000);
  expect(calls.names + 5 * calls.inspections + 10 * calls.listings).toBeLessThan(160_000);
});

it('inspects a limited number of files with many extensions, and gives up on a huge working directory', () => {
  expect(choose(repeat(100_000, 'a.x#')).calls.inspections).toBeLessThanOrEqual(24_000);
  expect(choose(repeat(260_000, '#'))).toMatchObject({ paths: [], stays: [''], calls: { names: 250_000 } });
});
