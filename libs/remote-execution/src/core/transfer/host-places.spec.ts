import type { RemoteSettings } from '@das/contracts';
import {
  type OwnDisk,
  classifyVariables,
  combineWithLogin,
  isOwnPath,
  moveVariables,
  namesLoopback,
} from './host-places.js';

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

it('gives a host its own paths, and never an empty variable for a folder of data', () => {
  const sent = {
    USER: 'ann',
    SCALE: '2',
    CFLAGS: '-O2 -I/usr/bin',
    DB: '/data/db/nt',
    CC: '/usr/bin/cc',
    LD_PRELOAD: 'granted',
  };
  const dropped = { PATH: '/x', LD_LIBRARY_PATH: 'lib', VIRTUAL_ENV: '/home/ann/venv', LOGNAME: 'ann' };
  const variables = { ...sent, ...dropped, OUT: '/home/ann/.out', LIBS: 'a:/usr/bin:/tmp' };
  const transfer = classifyVariables(
    variables,
    { granted: ['LD_PRELOAD'], named: new Set(['USER', 'CC', 'PATH']) },
    disk,
  );
  const settings = { variables, transfer } as unknown as RemoteSettings;
  const login = { PATH: '/host', CUDA_HOME: '/cuda' };
  expect(combineWithLogin(settings, { ...login, SCALE: '1' })).toEqual({ ...sent, ...login });
  expect(moveVariables(settings, '/root')).toEqual({ OUT: '/root/home/ann/.out', LIBS: 'a:/usr/bin:/root/tmp' });
});
