import type { Writable } from 'node:stream';
import { type JobView, api, isJobEnded, parseValid } from '@das/contracts';
import type { Metadata } from '@grpc/grpc-js';
import { Controller } from '@nestjs/common';
import { EMPTY, type Observable } from 'rxjs';
import { z } from 'zod';
import { CommandOutputService } from '../jobs/streams/command-output.service.js';
import { JobsService } from '../jobs/jobs.service.js';
import { NodesService } from '../cluster/nodes.service.js';
import { getCaller } from '../shared/caller.js';
import { toJobView } from '../jobs/view.js';
import { waitForDrain } from '../shared/streaming.js';
import { SubmitterService } from '../submission/submitter.service.js';
import { ServesGrpc } from './status.filter.js';

/** In proto3, a missing field has an empty value. {@link Submitter} validates the fields. */
interface StartRequest {
  readonly worker: string;
  readonly command: string;
  readonly path: string;
  readonly args: readonly string[];
  readonly idempotency_key: string;
}

const jobRef = z.object({ id: api.getJob.request.shape.job });
const streamRequest = jobRef.extend({ offset: api.getOutput.request.shape.from });

/** Maximum size of the data in one message. A call buffers 16 messages, whatever their size. */
const messageBytesMax = 64 * 1024;

/** The service `JobService` of das.proto. Its jobs are commands that run once. */
@Controller()
export class JobServiceController {
  constructor(
    private readonly output: CommandOutputService,
    private readonly nodes: NodesService,
    private readonly submitter: SubmitterService,
    private readonly jobs: JobsService,
  ) {}

  @ServesGrpc('JobService', 'Start', api.submitJob)
  async start({ worker, command, path, args, idempotency_key: key }: StartRequest, metadata: Metadata) {
    const words = command !== '' && path !== '' ? [command, path, ...args] : [command || path, ...args];
    const placement = worker === '' ? {} : { placement: { name: [await this.nodes.findUndrained(worker)] } };
    const record = await this.submitter.submit(
      { command: { run: 'words', words, once: true }, ...placement },
      {
        job: this.submitter.createJobId(),
        caller: getCaller(metadata),
        key: key === '' ? undefined : key,
        traceparent: metadata.get('traceparent')[0]?.toString(),
      },
    );
    return toJob(toJobView(record, undefined));
  }

  @ServesGrpc('JobService', 'Stop', api.cancelJob)
  async stop(request: unknown, metadata: Metadata) {
    return toJob(await this.jobs.cancel(parseValid(jobRef, request, 'the request').id, getCaller(metadata)));
  }

  @ServesGrpc('JobService', 'Query', api.getJob)
  async query(request: unknown) {
    return toJob(await this.jobs.read(parseValid(jobRef, request, 'the request').id));
  }

  /** Writes to the call as fast as the client reads. With an Observable, Nest would fail the call of a slow client. */
  @ServesGrpc('JobService', 'Stream', api.getOutput)
  async stream(request: unknown, _: unknown, call: Writable): Promise<Observable<never>> {
    const { id, offset: from } = parseValid(streamRequest, request, 'the request');
    const record = await this.output.readJob(id);
    let offset = from;
    for await (const frames of this.output.read(record, { from }, true, () => call.destroyed))
      for (const { stream, data } of frames) {
        for (let at = 0; at < data.length && !call.destroyed; at += messageBytesMax) {
          const piece = data.subarray(at, at + messageBytesMax);
          if (!call.write({ offset: offset + at, stderr: stream === 'stderr', data: piece })) await waitForDrain(call);
        }
        offset += data.length;
      }
    return EMPTY;
  }
}

function toJob({ id, state, command, failure }: JobView) {
  const error = [failure?.message, failure?.hint].filter(Boolean).join('; ');
  return { id, state, done: isJobEnded(state), exit_code: command?.exitCode ?? -1, error };
}
