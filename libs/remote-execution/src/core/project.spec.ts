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
  expect(findProject(folder, '/home/ann', (path) => roots.includes(path))).toBe(project),
);
