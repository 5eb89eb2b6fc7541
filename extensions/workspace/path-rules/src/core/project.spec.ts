import { findProject } from './project.js';

it.each([
  ['/home/ann/app/src', ['/home/ann/app'], '/home/ann/app'],
  ['/home/ann/app/lib/src', ['/home/ann/app', '/home/ann/app/lib'], '/home/ann/app/lib'],
  ['/home/ann/app/src', [], '/home/ann/app/src'],
  ['/home/ann/app', ['/home/ann', '/home', '/'], '/home/ann/app'],
  ['/srv/app', ['/'], '/srv/app'],
  ['/home/an', [], '/home/an'],
  ['/home/ann', ['/home/ann'], undefined],
  ['/home', [], undefined],
  ['/', [], undefined],
])('the project of %s with the Git roots %j is %s', (folder, roots: string[], project) =>
  expect(findProject(folder, '/home/ann', (path, name) => name === '.git' && roots.includes(path))).toBe(project),
);

it.each([
  [['app/package.json'], 'app'],
  [['app/pyproject.toml'], 'app'],
  [['app/package.json', 'app/lib/pyproject.toml'], 'app/lib'],
  [['app/.git', 'app/lib/package.json'], 'app'],
  [['package.json'], 'app/lib/src'],
])('the project of ~/app/lib/src with the files %j is ~/%s', (files, project) => {
  const hasMarker = (path: string, name: string) => files.some((file) => `/home/ann/${file}` === `${path}/${name}`);
  expect(findProject('/home/ann/app/lib/src', '/home/ann', hasMarker)).toBe(`/home/ann/${project}`);
});
