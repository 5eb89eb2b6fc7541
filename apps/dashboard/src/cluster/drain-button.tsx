import type { NodeView } from '@das/contracts';
import { useMutation } from '@tanstack/react-query';
import { client, useSupport } from '../api.js';
import { useLive } from '../live/connection.js';
import { Button } from '../ui/panel.js';

interface Props {
  readonly node: NodeView;
  /** For the head of a page, instead of a row of a table. */
  readonly isLarge?: boolean;
}

/** Drains or resumes a node. The button is hidden if the node that serves the page does not support these requests. */
export function DrainButton({ node: { name, drained, state }, isLarge = false }: Props) {
  const verb = drained === true ? 'resume' : 'drain';
  const route = `POST /v1/nodes/{node}/${verb}` as const;
  const isSupported = useSupport(route);
  const isLost = useLive('connection')?.state === 'lost';
  const { mutate, isPending, error } = useMutation({
    mutationFn: () => client.call(route, { node: name }),
  });
  if (!isSupported || state !== 'alive') return null;
  const text = verb === 'drain' ? 'Drain' : 'Resume';
  return (
    <Button
      small={!isLarge}
      plain={!isLarge}
      aria-label={`${text} ${name}`}
      title={error?.message}
      disabled={isPending || isLost}
      onClick={() => mutate()}
    >
      {error === null ? text : `${text} failed`}
    </Button>
  );
}
