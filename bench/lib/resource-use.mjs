// Measures the resources that a cluster and its applications hold.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { listDescendants } from '../../tools/reliability/dist/processes.js';
import { withDatabase } from './job-history.mjs';

/** Returns the memory (MiB) and the open files of a process. Memory that processes share counts only in part. */
function readProcess(pid) {
  try {
    const kB = Number(/^Pss:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0);
    return { mib: kB / 1024, files: readdirSync(`/proc/${pid}/fd`).length };
  } catch {
    // The process has exited.
    return { mib: 0, files: 0 };
  }
}

const sum = (values) => Math.round(values.reduce((all, value) => all + value, 0));

/** `du` fails if a file disappears while it counts, but still prints the total. */
function measureFolderMib(folder, ...excluded) {
  const options = excluded.map((name) => `--exclude=${name}`);
  const output = execFileSync('sh', ['-c', 'du -sk "$@" 2>/dev/null || :', 'du', ...options, folder], {
    encoding: 'utf8',
  });
  return Number((Number.parseInt(output) / 1024).toFixed(1));
}

/** Returns the size of each table with its indexes (MiB). */
async function measureTables(databaseUrl) {
  const query = 'select relname as name, pg_total_relation_size(relid) / 1048576.0 as mib from pg_stat_user_tables';
  const { rows } = await withDatabase(databaseUrl, (client) => client.query(query));
  return Object.fromEntries(rows.map(({ name, mib }) => [name, Number(Number(mib).toFixed(2))]));
}

/**
 * Returns the resources of all descendants of this process, and of the processes in `watched`. A restart frees the memory of a process,
 * so only one that runs all the time can show a leak.
 * @param {{ home: string, databaseUrl: string }} cluster
 * @param {Record<string, number>} watched process IDs by name
 */
export async function measureResources({ home, databaseUrl }, watched) {
  const processes = listDescendants(process.pid).map(({ pid }) => readProcess(pid));
  const tables = await measureTables(databaseUrl);
  const memories = Object.entries(watched).map(([name, pid]) => [`${name} (MiB)`, Math.round(readProcess(pid).mib)]);
  const figures = {
    processes: processes.length,
    'open files': sum(processes.map(({ files }) => files)),
    'all memory (MiB)': sum(processes.map(({ mib }) => mib)),
    ...Object.fromEntries(memories),
    'tables (MiB)': Number(
      Object.values(tables)
        .reduce((all, mib) => all + mib)
        .toFixed(1),
    ),
    'log files (MiB)': measureFolderMib(join(home, 'log')),
    'other files (MiB)': measureFolderMib(home, 'log', 'postgres'),
  };
  return { figures, tables };
}
