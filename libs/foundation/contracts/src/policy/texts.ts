import { z } from 'zod';
import { Fault } from '../errors.js';
import { type Policy, type PolicyName, policies, policyNames } from './policies.js';
import { none } from './value-types.js';

/** Maximum length of the text of a policy. All texts must fit into one message. */
export const policyCharsMax = 8_192;

export const policyNameSchema = z.enum(policyNames).describe('name of the policy');
export const policyTextSchema = z
  .string()
  .max(policyCharsMax)
  .regex(/^[ -~]*$/, 'expected printable ASCII characters')
  .describe('value as a person types it, such as 30d');
/** Texts by name. A missing policy has its default. A name can be unknown, if a newer version has stored it. */
export const policyTextsSchema = z.record(z.string(), z.string()).describe('texts of the policies by name');
export type PolicyTexts = Readonly<z.infer<typeof policyTextsSchema>>;

type PolicyValue<Name extends PolicyName> = z.output<(typeof policies)[Name]['type']['schema']>;

/** Returns the text of a policy, or its default. */
export const getPolicyText = (texts: PolicyTexts, name: PolicyName): string =>
  texts[name] ?? policies[name].defaultText;

/** Returns the value of a policy. @throws Fault REQUEST_INVALID. It omits the text, which can be a secret. */
export function parsePolicy<Name extends PolicyName>(texts: PolicyTexts, name: Name): PolicyValue<Name> {
  const { type }: Policy = policies[name];
  const parsed = policyTextSchema.pipe(type.schema).safeParse(getPolicyText(texts, name));
  if (parsed.success) return parsed.data as PolicyValue<Name>;
  throw new Fault('REQUEST_INVALID', `${name} must be ${type.expected}`);
}

/** @throws Fault REQUEST_INVALID if a change is invalid, or contradicts the other policies. */
export function checkPolicyChanges(stored: PolicyTexts, changes: PolicyTexts): void {
  for (const name of policyNames) parsePolicy(changes, name);
  const texts = { ...stored, ...changes };
  if (texts['election'] === 'raft' && getPolicyText(texts, 'election-voters') === none)
    throw new Fault('REQUEST_INVALID', 'the election raft needs election-voters', {
      hint: 'name them first: das config set election-voters NODE,NODE,NODE',
    });
}

/** Parses entries of the form `NAME=VALUE`, separated by white space. @throws Fault REQUEST_INVALID. */
export function parsePolicyList(list: string): PolicyTexts {
  const texts: Record<string, string> = {};
  for (const [index, entry] of (list.match(/\S+/g) ?? []).entries()) {
    const name = policyNames.find((known) => entry.startsWith(`${known}=`));
    if (name === undefined)
      throw new Fault(
        'REQUEST_INVALID',
        `entry ${index + 1} must be NAME=VALUE with one of the names ${policyNames.join(', ')}`,
      );
    if (name in texts) throw new Fault('REQUEST_INVALID', `${name} is given more than once`);
    texts[name] = entry.slice(name.length + 1);
  }
  checkPolicyChanges({}, texts);
  return texts;
}

/** A policy as users see it. */
export const policyViewSchema = z.object({
  name: z.string().describe('name of the policy'),
  value: z.string().describe('its value; `(hidden)` for a secret'),
  default: z.string().describe('its value in a new cluster'),
  help: z.string().describe('what it means'),
  needsRestart: z.boolean().describe('whether a change takes effect only at the next start of the cluster'),
});

/** Returns a policy without its secret. */
export function toPolicyView(texts: PolicyTexts, name: PolicyName): z.infer<typeof policyViewSchema> {
  const { defaultText, help, isSecret, needsRestart = false }: Policy = policies[name];
  const text = getPolicyText(texts, name);
  return { name, value: isSecret && text !== none ? '(hidden)' : text, default: defaultText, help, needsRestart };
}
