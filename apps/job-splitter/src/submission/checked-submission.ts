import type { Language } from '@das/contracts';
import type { ModalSubmission } from './workspace/job-modes.js';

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
export type CheckedSubmission = ModalSubmission & { readonly code: CheckedCode };
