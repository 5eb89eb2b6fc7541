/* A client submits a job to the extension by presenting a key. These checks also hold on a node without the extension. */
import {
  type ExtensionFacts,
  Fault,
  type Submission,
  annotateOption,
  createFieldFault,
  extensionFields,
  getKeyHash,
  workspaceKeyHeader,
  workspaceKeySchema,
} from '@das/contracts';
import type { Request } from 'express';
import { sha256Hex } from './code/scripts.service.js';

/**
 * Returns the hash of the key that a request presents. The key does not leave this function, so nothing can store or log it.
 * @throws Fault REQUEST_INVALID, which does not repeat the header.
 */
export function readKeyHash(request: Request): string | undefined {
  const key = request.get(workspaceKeyHeader);
  if (key === undefined) return undefined;
  if (workspaceKeySchema.safeParse(key).success) return sha256Hex(key);
  throw new Fault('REQUEST_INVALID', `the header ${workspaceKeyHeader} is not valid`, {
    field: workspaceKeyHeader,
    expected: '64 hexadecimal digits in lower case',
    hint: 'omit the header to run the job in a sandbox',
  });
}

/** @throws Fault if a submission that no extension has claimed has a key, or a field of the extension. */
export function refuseExtension(submission: Submission, keyHash: string | undefined): void {
  if (keyHash !== undefined)
    throw new Fault(
      'WORKSPACE_UNAVAILABLE',
      'this node runs only sandboxed jobs, because it lacks the extension for workspace jobs',
      {
        hint: 'to use this node, add --sandbox',
        annotations: [annotateOption('sandbox', '--sandbox')],
      },
    );
  const field = Object.keys(extensionFields).find((name) => submission[name as keyof Submission] !== undefined);
  if (field !== undefined)
    throw createFieldFault(field, 'this field applies only to a workspace job', {
      hint: `omit it, or send the header ${workspaceKeyHeader}`,
    });
}

/**
 * Checks that a submission with this key may run the items of an earlier job.
 * @throws Fault WORKSPACE_KEY_MISSING unless a job with a key gets a new one; REQUEST_INVALID if a sandbox job gets a key.
 */
export function checkResubmissionKey(
  spec: ExtensionFacts & { readonly job: string },
  keyHash: string | undefined,
): void {
  const { job } = spec;
  const old = getKeyHash(spec);
  if (old === undefined && keyHash !== undefined)
    throw new Fault('REQUEST_INVALID', `job ${job} ran in a sandbox, so its retry cannot be a workspace job`, {
      field: workspaceKeyHeader,
      hint: 'retry it without this header, or submit a new job with das run',
    });
  if (old !== undefined && (keyHash === undefined || keyHash === old))
    throw new Fault(
      'WORKSPACE_KEY_MISSING',
      `job ${job} is a workspace job, so a retry needs a new key of its submitter`,
      {
        hint: `on the machine of the submitter, run das retry ${job}`,
      },
    );
}

/** The fault if a request adds items with another key than the one of the job. A sandbox job has no key. */
export const createAppendKeyFault = (job: string): Fault =>
  new Fault('WORKSPACE_KEY_MISSING', `the items were not added, because they lack the workspace key of job ${job}`, {
    field: workspaceKeyHeader,
    hint: 'only the client that has submitted a workspace job can add items to it, over REST; for a sandbox job, send no key',
  });
