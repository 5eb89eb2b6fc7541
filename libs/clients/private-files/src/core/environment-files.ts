/* An environment file is private by its name, because any value in it can be a secret (ADR 29). */

/** Editors and people add these endings to a copy, which has the secrets of its original. */
export const copyEnding = /(?<=.)(~|\.(bak|backup|old|orig|save|sw[op]))$/;

const environmentName = /^\.env(rc|[-_~.].*)$|\.env$/is;
/** A project publishes such a file, such as `.env.example`, to show which variables it needs. */
const templateName = /[-_.](example|sample|template|dist)$|^\.?(example|sample|template)\.env$/i;

/** Returns whether a file with this name, without its folder, is an environment file. A folder such as `.env` is not. */
export function isEnvironmentName(name: string): boolean {
  const original = name.replace(copyEnding, '');
  return environmentName.test(original) && !templateName.test(original);
}
