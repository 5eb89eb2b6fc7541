import { type OwnDisk, isOwnPath, namesLoopback } from './host-places.js';

const paths = ['/', '/dev', '/dev/shm', '/home', '/home/ann', '/opt/project', '/tmp', '/usr/bin'];
const disk: OwnDisk = {
  exists: (path) => paths.includes(path),
  isWritable: (path) => path === '/home/ann',
  findZone: (path) => (/^\/usr|venv/.test(path) ? 'software' : 'work'),
};

it('keeps the places of the submitter apart from those of the host', () => {
  const own = ['/tmp', '/tmp/new', '/home/ann/new/x', '/dev/shm/x', '/opt/project/x'];
  const others = ['/', '/error', '/home/bob/db', '/data/db/nt', '/usr/bin/env', '/dev/null'];
  expect([...own, ...others].filter((path) => isOwnPath(path, disk))).toEqual(own);
});

it('finds the names of the own machine', () => {
  const own = ['localhost', 'pg://ann@LOCALHOST/db', '127.0.1.1:80', 'http://[::1]/', '::1'];
  expect([...own, 'localhost.log', '10.127.0.0.1', 'x[::10]'].filter(namesLoopback)).toEqual(own);
});
