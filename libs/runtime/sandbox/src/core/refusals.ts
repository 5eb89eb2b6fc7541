/** A sandbox mode that was tried and rejected, with the reason. */
export interface RefusedSandbox {
  readonly layer: string;
  readonly reason: string;
}

/** Parts of the messages of bubblewrap and Node.js that do not help a user, such as the name of a component or a link to a manual. They are removed. */
const noise = [/^bwrap: /u, / See <[^\s>]+>.*$/u, /^Error: /u];

/** Returns one line for each reason. Modes that were rejected for the same reason share a line. */
export function formatRefusals(refusals: readonly RefusedSandbox[]): string[] {
  const modes = new Map<string, string[]>();
  for (const { layer, reason } of refusals) {
    const shortReason = noise.reduce((text, pattern) => text.replace(pattern, ''), reason);
    modes.set(shortReason, [...(modes.get(shortReason) ?? []), layer]);
  }
  return [...modes].map(([shortReason, names]) => `${names.join(', ')}: ${shortReason}`);
}

/** A person cannot change a pod from within, and the flags of Docker do not apply to it. */
export const podRemedy =
  'set the value worker.remoteExecution.device of the Helm chart (docs/guides/cluster/kubernetes.md, "Enable remote execution")';
const inContainer = 'in a container, use `seccomp=infra/das-seccomp.json`';
/**
 * Error messages of bubblewrap 0.4 to 0.11, each with a suggestion for the user. The first pattern that matches applies. See
 * docs/reference/security.md.
 */
const advices: ReadonlyArray<readonly [pattern: RegExp, advice: string, podAdvice?: string]> = [
  [/ENOENT|env: .*bwrap.*No such file/u, 'install bubblewrap (`das doctor` prints the command)'],
  [
    /RTM_NEWADDR|uid map/u,
    `root in a container needs the capabilities SYS_ADMIN and NET_ADMIN in addition to that seccomp profile; if AppArmor blocks user namespaces, run the command that \`das doctor\` prints, and restart the node`,
    podRemedy,
  ],
  [
    /namespace/iu,
    `${inContainer} and start the node as a non-root user (as root, add the capabilities SYS_ADMIN and NET_ADMIN); elsewhere, allow user namespaces (sysctl kernel.unprivileged_userns_clone, user.max_user_namespaces)`,
    podRemedy,
  ],
  [
    /make \/ slave/u,
    'AppArmor blocks its mounts: in a container, use `apparmor=unconfined`, or a profile that allows bubblewrap to mount',
    podRemedy,
  ],
  [/pivot_root/u, inContainer, podRemedy],
];

/** Returns what a user can change so that the sandbox mode works, or undefined if no suggestion applies. */
export function suggestFix(reasons: readonly string[], isPod = false): string | undefined {
  const [, advice, podAdvice = advice] = advices.find(([pattern]) => reasons.some((one) => pattern.test(one))) ?? [];
  return isPod ? podAdvice : advice;
}

/** Returns how a container gets the right to mount /proc. */
export const suggestProcFix = (isPod = false): string =>
  isPod ? podRemedy : 'in a container, add --security-opt systempaths=unconfined';
