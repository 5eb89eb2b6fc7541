import type { NeededPath } from '@das/path-rules/core';

/** These tools read their login in each run, even offline. The variables name another file. A missing row costs only a hint. */
const variablesByEnding: Readonly<Record<string, readonly string[]>> = {
  '/huggingface/token': ['HF_TOKEN_PATH'],
  '~/.aws': ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE'],
  '~/.netrc': ['NETRC'],
  '~/.npmrc': ['NPM_CONFIG_USERCONFIG'],
  '~/.gitconfig': ['GIT_CONFIG_GLOBAL'],
  '~/.Renviron': ['R_ENVIRON_USER'],
  '/pip/pip.conf': ['PIP_CONFIG_FILE'],
  '/.gdal/gdalrc': ['GDAL_CONFIG_FILE'],
};

const listVariables = ({ place, isWritten }: NeededPath): readonly string[] =>
  Object.entries(variablesByEnding).flatMap(([ending, names]) => (!isWritten && place.endsWith(ending) ? names : []));

export const avoidSecret = { code: 'avoidSecret', quote: 'let their program read a copy without it' } as const;

/** Returns the ways to handle secrets that items have read, the safe one first. The flags that share the secrets complete the last sentence. */
export function adviseOnSecrets(secrets: readonly NeededPath[]): string {
  const settings = [...new Set(secrets.flatMap(listVariables))].map((name) => `${name}=/dev/null`);
  const bypass =
    settings.length > 0
      ? `If the items need nothing from it, repeat your original command line, with this before it:\n  ${settings.join(' ')}\n  `
      : `If the items need no secret, ${avoidSecret.quote}. `;
  return `${bypass}To give these credentials to other machines instead`;
}
