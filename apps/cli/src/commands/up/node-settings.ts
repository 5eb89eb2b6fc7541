import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import {
  type NodePermit,
  type StartField,
  labelsSetting,
  limits,
  nodePermitSchema,
  startFields,
  pathSettings,
} from '@das/contracts';
import { type Env, loadConfig } from '@das/platform/basics';
import { z } from 'zod';
import { createValueError, parseInteger } from '@das/kernel';
import type { Context } from '../../context.js';
import { resolveNodePath } from '../../input/node-paths.js';
import { checkNodeVariables } from '../../input/variables.js';
import type { StartOptions } from './up-options.js';

/**
 * Turns the options that have a variable into their settings. So they are saved, and reach the nodes, like all other settings.
 * @throws UsageError.
 */
export function withNodeSettings(context: Context<StartOptions>): Context<StartOptions> {
  const { options, io } = context;
  checkNodeVariables(options.env ?? [], io.env);
  const env = { ...io.env };
  for (const name of pathSettings) if (env[name]) env[name] = resolve(io.cwd, env[name]);
  for (const field of startFields) {
    const { scope } = field;
    const given = options[field.name];
    if (typeof scope === 'string' || given === undefined || given === false) continue;
    const texts = given === true ? [] : [given].flat();
    env[scope.variable] = scope.ifSet ?? texts.map((text) => checkValue(text, field, context)).join(',');
  }
  return { ...context, io: { ...io, env } };
}

/** Returns the text for the setting. The nodes check the rest, but their errors name the variable and not the flag. */
function checkValue(text: string, { name, flag, value }: StartField, { io }: Context): string {
  if (name === 'gpuIds') return text || 'none';
  if (name === 'slots') {
    const slots = parseInteger(text, flag, 0);
    if (slots <= limits.slotsMax) return String(slots);
    throw createValueError(text, 'a number of slots', flag, `0 to ${limits.slotsMax}`);
  }
  if (value !== 'dir') return text;
  const path = resolveNodePath(text, io);
  if (path !== '/' && !path.includes(',') && existsSync(path)) return path;
  throw createValueError(path, 'a folder for jobs', flag, 'an existing folder below /, without a comma');
}

/** Returns the labels and slots with which the node joins. It may later use all its cores without a new invitation. @throws ConfigError. */
export function planPermit(env: Env): NodePermit {
  const settings = z.object({
    DAS_LABELS: labelsSetting,
    DAS_SLOTS: z.coerce.number().pipe(nodePermitSchema.shape.slots).default(0),
  });
  const { DAS_LABELS: labels, DAS_SLOTS: slots } = loadConfig(settings, env);
  return { labels, slots: Math.min(Math.max(slots, availableParallelism()), limits.slotsMax) };
}
