import type { PolicyTexts, ReplyOf, RequestOf, setPolicy } from '@das/contracts';

/** Injection token for the {@link ResultStore} of this service. */
export const RESULT_STORE = Symbol('ResultStore');

/** The part of the store that has the policies of the cluster. */
export interface WithPolicies {
  readonly policies: {
    read(): Promise<PolicyTexts>;
    readIdentity(): Promise<string | undefined>;
    set(request: RequestOf<typeof setPolicy>): Promise<ReplyOf<typeof setPolicy>>;
  };
}
