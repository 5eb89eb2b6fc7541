import type { EndpointOptions } from '@das/supervisor';

export {
  type Endpoint,
  type Homes,
  readHomeCa,
  resolveEndpoint,
  resolveHome,
  resolveHomes,
  resolveOwnHome,
  resolveToken,
} from '@das/supervisor';

/** Options that every command accepts. */
export interface GlobalOptions extends EndpointOptions {
  readonly json?: boolean;
}
