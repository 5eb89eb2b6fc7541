/* The rules for a file that travels although the person has not named it, such as one of a project or a package (ADR 30). */
import { getName } from '@das/kernel';
import { namesCredentialPlace } from './credentials.js';
import { isEnvironmentName } from './environment-files.js';

/** Returns whether a path says by its names that it holds environment variables or credentials. */
export const hasSecretName = (path: string): boolean => isEnvironmentName(getName(path)) || namesCredentialPlace(path);

/** Returns whether the mode of a file or folder lets only its owner read it. */
export const isOwnerOnly = ({ mode }: { readonly mode: number | bigint }): boolean => (Number(mode) & 0o044) === 0;
