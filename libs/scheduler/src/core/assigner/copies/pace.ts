import type { CopyProgress } from '@das/contracts';

/* Estimates from the measurements of an attempt on a copy. A wrong estimate only costs time (ADR 110). */

/** CPU time of the submitter for each fetched byte and for each request (ms). Measured with the transport of ADR 108. */
const servingMs = { byte: 11e-6, request: 0.3 };
/** Time from a take-back to the start of the part in place (ms). */
const handOverMs = 100;
/** The lowest pace. It keeps all estimates finite. */
const paceMin = 0.001;
/** A first part is expected to need at most this multiple of its time so far, because its waits end when the software has arrived. */
const coldRestFactor = 3;

export const calculateServingMs = ({ bytes, requests }: CopyProgress): number =>
  bytes * servingMs.byte + requests * servingMs.request;

/** Returns the share of its time in which an attempt has not waited for files. */
export const calculatePace = ({ elapsedMs, waitedMs }: CopyProgress): number =>
  elapsedMs === 0 ? 1 : Math.max(paceMin, 1 - waitedMs / elapsedMs);

const calculateWorkedMs = (progress: CopyProgress): number => progress.elapsedMs * calculatePace(progress);

/** Returns the time that an attempt still needs at its pace (ms). A part that reaches its expected time `workMs` can have much work left. */
function estimateRestMs(progress: CopyProgress, workMs: number): number {
  const workedMs = calculateWorkedMs(progress);
  return Math.max(workMs - workedMs, workedMs / 2) / calculatePace(progress);
}

/** Returns whether a new run in place would end first. An item that is only long does not qualify, because it is as long in place. */
export const isSlowerThanNewRun = (progress: CopyProgress, workMs: number): boolean =>
  estimateRestMs(progress, workMs) > Math.max(workMs, calculateWorkedMs(progress)) + handOverMs;

/** Returns whether the first part of a copy will probably end within `leftMs`. */
export const promisesItem = (progress: CopyProgress, workMs: number, leftMs: number): boolean =>
  Math.min(estimateRestMs(progress, workMs), coldRestFactor * progress.elapsedMs) <= leftMs;

/** Returns whether an attempt has mostly waited for files between two reports. */
export function hasMostlyWaited(before: CopyProgress | undefined, after: CopyProgress): boolean {
  return 2 * (after.waitedMs - (before?.waitedMs ?? 0)) > after.elapsedMs - (before?.elapsedMs ?? 0);
}
