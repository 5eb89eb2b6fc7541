import { type ClusterState, getSettingsFile } from '@das/cluster-home';
import { formatShellWords } from '@das/kernel';
import type { Context } from '../../context.js';

/** Names the services that the user has left out, and prints for each node how to start a replacement. */
export function noteOmittedServices({ note }: Context, home: string, state: ClusterState | undefined): void {
  const { omittedServices = [], nodes = [] } = state ?? {};
  if (omittedServices.length === 0) return;
  for (const { name } of nodes) {
    const command = `node --env-file ${formatShellWords([getSettingsFile(home, name)])} PROGRAM`;
    note(
      `${name} runs without ${omittedServices.join(', ')}, as DAS_NODE_SERVICES specifies; start a replacement with \`${command}\``,
    );
  }
}
