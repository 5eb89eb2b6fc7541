import { needs } from '@das/testing/run';
import type { Machine } from '../ssh/machine.js';

/** Runs a job only on a host, with a program and files that it lacks. Compares the result with a serial loop, and returns the host's kernel. */
export async function runHostJob(laptop: Machine, host: string): Promise<string> {
  needs('sqlite');
  const folder = await laptop.run('mktemp -d -p ~');
  const serial = await laptop.run(`cd ${folder}
    for n in 1 2 3; do echo "select $n * 7;" >$n.sql; sqlite3 <$n.sql; done`);
  const { code, stdout, stderr } = await laptop.shell(`cd ${folder}
    das run -S 0/:,${host} 'sqlite3 <{} >{.}.out; uname -r' ::: *.sql`);
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.not.stringContaining(' is lost') });
  expect(await laptop.run(`cat ${folder}/*.out`)).toBe(serial);
  return [...new Set(stdout.trim().split('\n'))].join();
}
