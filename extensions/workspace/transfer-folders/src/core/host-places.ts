/* Decides which words keep their meaning on a host that uses its own programs (ADR 30). */
import type { Zone } from '@das/contracts/file-protocol';
import { listAncestors } from '@das/kernel';
import { findSystemFolder } from '@das/private-files/core';

/** The disk of the submitter. All functions follow links. */
export interface OwnDisk {
  exists(path: string): boolean;
  isWritable(path: string): boolean;
  findZone(path: string): Zone;
}

const loopback = /(?<![\w.-])(localhost|127(\.\d+){3}|0\.0\.0\.0)(?![\w.-])|^::1$|\[::1\]/i;

/** Returns whether each kernel has its own entry at a path. People keep ordinary files in /dev/shm. */
export const isOfHost = (path: string): boolean => /^\/(proc|sys|dev(?!\/shm))(\/|$)/.test(path);

/** Returns whether a word names the machine on which it is used. */
export const namesLoopback = (text: string): boolean => loopback.test(text);

/**
 * Returns whether a path or its parent exists, or `mkdir -p` could create it. The root folder does not count, because `/error/` is more
 * often a regular expression.
 */
export function isKnown(path: string, disk: OwnDisk): boolean {
  const ancestors = listAncestors(path).slice(0, -1);
  const at = ancestors.findIndex((one) => disk.exists(one));
  return at >= 0 && (at <= 1 || disk.isWritable(ancestors[at]!));
}

/** Returns whether an absolute path means a place of the submitter. A project can lie in a system folder. */
export function isOwnPath(path: string, disk: OwnDisk): boolean {
  if (isOfHost(path) || !isKnown(path, disk)) return false;
  return findSystemFolder(path) === undefined || disk.findZone(path) === 'work';
}
