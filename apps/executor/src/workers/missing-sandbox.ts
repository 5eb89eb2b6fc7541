import { type FoundPython, InterpreterMissingError, NoSandboxError, type Sandbox, findPython } from '@das/sandbox';
import { NodeIncompatibleError } from '@das/workers';
import { type ExecutorConfig, isSshHost } from '../config.js';

/** The sandbox of a node. With `refusal`, the node has none, and answers each sandbox job with that error. */
export type NodeSandbox = Sandbox & { readonly refusal?: NodeIncompatibleError };

/** Returns the sandbox of a node on which no mode works. Its launcher starts nothing, so no caller can run code unconfined by mistake. */
export function createMissingSandbox({ refused, advice }: NoSandboxError, config: ExecutorConfig): NodeSandbox {
  // The advice can name `das doctor`, which an SSH host lacks.
  const alternative = isSshHost(config) ? 'use another host' : `change that machine, and restart its node: ${advice}`;
  const refusal = new NodeIncompatibleError(
    'NODE_NONE_FITS',
    `the node has no sandbox (${refused.join('; ')})`,
    `run the job without a sandbox; or ${alternative}`,
  );
  const launcher = { launch: () => Promise.reject(refusal) };
  return {
    layer: 'none',
    launcher,
    lacksProc: false,
    readable: [],
    refused,
    advice,
    refusal,
    close: async () => undefined,
  };
}

/**
 * Finds the Python of a node that may lack a sandbox. The sandbox of root runs scripts as other users. If they can run no Python, as with
 * one below /root, returns root's Python, and the reason why the sandbox is missing.
 * @throws InterpreterMissingError.
 */
export async function findAnyPython(
  search: Parameters<typeof findPython>[0],
): Promise<{ python: FoundPython; lack?: NoSandboxError }> {
  try {
    return { python: await findPython(search) };
  } catch (error) {
    if (!(error instanceof InterpreterMissingError) || search.uid === undefined) throw error;
    const python = await findPython({ ...search, uid: undefined });
    const advice = 'install a Python that all users can run';
    return { python, lack: new NoSandboxError('auto', [`only root can run ${python.path}`], advice) };
  }
}
