import { execFile } from 'node:child_process';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { api } from '@das/contracts';
import { type TestCluster, repository, writeFiles } from './harness.js';

/**
 * Generates a client from the OpenAPI document of a node, with the third-party generator oazapfts. Then compiles `program` with strict
 * types, and runs it. The program finds the client in `api`. Returns what the program has printed.
 */
export async function runWithGeneratedClient(running: TestCluster, program: string): Promise<string> {
  const cwd = join(running.home, 'generated-client');
  const node = running.node(1);
  const defaults = { baseUrl: node.url, headers: node.headers };
  await writeFiles(cwd, {
    'openapi.json': await node.text(api.getOpenApi, {}),
    'main.mts': `import * as api from './api.mjs';\nObject.assign(api.defaults, ${JSON.stringify(defaults)});\n${program}`,
  });
  await symlink(join(repository, 'node_modules'), join(cwd, 'node_modules'));
  // tsc prints its errors on standard output, which the error of `execFile` omits.
  const run = (file: string, ...args: string[]) =>
    promisify(execFile)(file, args, { cwd }).catch(({ message, stdout }: Error & { stdout: string }) => {
      throw new Error(`${message}${stdout}`);
    });
  await run('node_modules/.bin/oazapfts', '--optimistic', 'openapi.json', 'api.mts');
  await run('node_modules/.bin/tsc', '--strict', '--module', 'nodenext', '--skipLibCheck', 'main.mts');
  return (await run(process.execPath, 'main.mjs')).stdout;
}
