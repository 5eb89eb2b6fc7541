import { readFile } from 'node:fs/promises';
import type { Agent } from 'node:http';
import { UsageError } from '@das/kernel';
import { type Env, PinMismatchError, computePin, fetchPinnedCa } from '@das/platform/basics';
import { listRunningUrls } from '../files/cluster-state.js';
import { createLocalAgent, hasPort } from './local-nodes.js';

/** Returns the certificates in DAS_CA_FILE, if it is set. @throws UsageError. */
export async function readCaFile({ DAS_CA_FILE: file }: Env): Promise<string | undefined> {
  if (!file) return undefined;
  const text = await readFile(file, 'utf8').catch(() => '');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new UsageError(`${file} cannot be read, or contains no certificate`, {
    field: 'DAS_CA_FILE',
    expected: 'a copy of ca.crt from the home of the cluster',
  });
}

/**
 * Returns the CA that the pin of a token names: `known` if it has this pin, otherwise the CA of the first node that has it.
 * @throws UsageError if an address has no TLS; PinMismatchError; the system's error if no node responds.
 */
export async function findPinnedCa(urls: readonly string[], pin: string, known: string | undefined): Promise<string> {
  const plain = urls.find((url) => !url.startsWith('https:'));
  if (plain !== undefined)
    throw new UsageError(`the token belongs to a cluster with TLS, so it is not sent to ${plain}`, {
      hint: `use ${plain.replace('http:', 'https:')}`,
    });
  if (known !== undefined && computePin(known) === pin) return known;
  return Promise.any(urls.map((url) => fetchPinnedCa(url, pin))).catch(({ errors }: AggregateError) => {
    throw errors.find((error) => error instanceof PinMismatchError) ?? errors[0];
  });
}

/** Creates an agent that connects only to the running nodes of a home. */
export const createHomeAgent = (home: string): Agent =>
  createLocalAgent(async (port) => hasPort(await listRunningUrls(home), port));
