import type { ExtensionFacts, Language, Submission } from '@das/contracts';

/** Code with a supported language, as either text or a bundle. */
export interface CheckedCode {
  /** Undefined for a bundle whose language is detected later from its entry. */
  readonly language: Language | undefined;
  readonly filename: string;
  /** Text of the script or command. Empty if a bundle contains the script. */
  readonly text: string;
  readonly bundle?: string | undefined;
  readonly entry?: string | undefined;
}
export type CheckedSubmission = Submission & ExtensionFacts & { readonly code: CheckedCode };
