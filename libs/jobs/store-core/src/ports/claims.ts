import type { AttemptRef } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** A claim of a worker that only the database can confirm. The fields have the meaning of those in `Claim`. */
export type StoredClaim =
  | { readonly attempt: AttemptRef }
  | { readonly runs: JobId; readonly item?: number | undefined }
  | { readonly ran: JobId }
  | { readonly recent: JobId }
  | { readonly uses: string };

/** `obsolete`: the job or the generation no longer exists. The request cannot read or change anything, and its reply says so. */
export type ClaimVerdict = 'true' | 'false' | 'obsolete';
