import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import type { Address } from '@das/memberlist';
import { encodeAddress } from './bus-address.js';

/**
 * Returns a check whether an address is the gossip port of a node of this home. `folder` has their `.port` files, and `own` is the address
 * of this node. A worker has the gossip keys, so it can announce any address, but it cannot write these files.
 */
export function createOwnPortCheck(folder: string, own: Address): (to: Address) => boolean {
  let ports: number[] = [];
  return (to) => {
    if (encodeAddress(to) !== encodeAddress({ ...own, port: to.port })) return false;
    if (!ports.includes(to.port)) ports = tryOr(() => readPorts(folder), []);
    return ports.includes(to.port);
  };
}

const readPorts = (folder: string): number[] =>
  readdirSync(folder).flatMap((name) =>
    name.endsWith('.port') ? Number(readFileSync(join(folder, name), 'utf8')) : [],
  );
