import { Injectable } from '@nestjs/common';

/**
 * Cancels the requests that wait for an unavailable store and belong to no single attempt, such as the fetch of a script. It is aborted
 * during the shutdown, when the node no longer has attempts.
 */
@Injectable()
export class StopSignal extends AbortController {}
