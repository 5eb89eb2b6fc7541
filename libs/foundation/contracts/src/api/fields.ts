import { z } from 'zod';

/* Schemas that several operations share. */

export const noFields = z.strictObject({});
/** Accepts any query. Browsers, proxies and probes add their own parameters. */
export const anyQuery = z.object({});
export const ofJob = z.strictObject({ job: z.string().max(200).describe('a job ID, or `last` for the newest job') });

export const wholeNumber = z.int().min(0);
export const flag = (meaning: string) => z.boolean().default(false).describe(meaning);
export const limit = (fallback: number, max = 1_000) => z.int().min(1).max(max).default(fallback);
export const waitMs = (what: string) =>
  wholeNumber.max(60_000).default(0).describe(`maximum time to wait for ${what} (ms)`);
export const digest = z
  .string()
  .regex(/^[0-9a-f]{64}$/, 'expected a SHA-256 with 64 characters (0-9, a-f)')
  .describe('SHA-256 of the bytes, in hex');

export const text = z.string();
export const binary = z.string().meta({ format: 'binary' });
export const bytes = { 'application/octet-stream': binary };
