import { isUtf8 } from 'node:buffer';
import { Fault, limits } from '@das/contracts';
import { parseExactJson, withExactItems, withTypedParams } from '@das/input';
import { type Clock, getErrorMessage, isNestedDeeper } from '@das/kernel';
import type { Request } from 'express';
import { apiLimits } from '../shared/config.js';

type Advice = Pick<Fault['details'], 'hint' | 'annotations'>;

/** The hint for a submission that is too large. */
export const manyItemsAdvice: Advice = {
  hint: 'send the items as the part `input` of a multipart request, which can have any size',
  annotations: [{ code: 'restHint' }],
};

/**
 * Reads a small body completely.
 * @throws Fault PAYLOAD_TOO_LARGE if it exceeds `bytesMax`. The rest of the body is not read.
 */
export async function collect(chunks: AsyncIterable<Uint8Array>, bytesMax: number, what: string): Promise<Buffer> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw createBodyTooLargeFault(what, bytesMax, manyItemsAdvice);
    kept.push(chunk);
  }
  return Buffer.concat(kept);
}

/** Reads a JSON body completely. @throws Fault REQUEST_INVALID if it is not JSON; the faults of {@link readBytes}. */
export async function readJson(...body: Parameters<typeof readBytes>): Promise<unknown> {
  const bytes = await readBytes(...body);
  if (!isUtf8(bytes)) throw new Fault('REQUEST_INVALID', 'the body is not UTF-8', { expected: 'JSON in UTF-8' });
  return parseJson(bytes.toString(), 'the body');
}

/**
 * Reads a body completely. After a fault, the request stays open and its data is discarded, so that the client can read the response.
 * @throws Fault PAYLOAD_TOO_LARGE if it exceeds `bytesMax`; REQUEST_INVALID if it is interrupted; BODY_TIMEOUT if it is not
 * complete after `apiLimits.bodyMs`.
 */
export function readBytes(request: Request, clock: Clock, bytesMax: number, ifTooLarge?: Advice): Promise<Buffer> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  return new Promise<Buffer>((resolve, reject) => {
    const cancel = clock.callAfter(apiLimits.bodyMs, () => end(() => reject(createBodyTooSlowFault())));
    const onClose = () => end(() => reject(createBodyInterruptedFault()));
    const take = (chunk: Uint8Array): void => {
      bytes += chunk.length;
      kept.push(chunk);
      if (bytes > bytesMax) end(() => reject(createBodyTooLargeFault('the body', bytesMax, ifTooLarge)));
    };
    const onEnd = () => end(() => resolve(Buffer.concat(kept)));
    const end = (settle: () => void): void => {
      cancel();
      request.off('data', take).off('end', onEnd).off('close', onClose);
      settle();
    };
    request.on('data', take).once('end', onEnd).once('close', onClose);
    // Each error is followed by `close`, which is handled above. Without this listener, the error would end the process.
    request.on('error', () => undefined);
  });
}

function createBodyTooSlowFault(): Fault {
  return new Fault('BODY_TIMEOUT', `the body was not complete after ${apiLimits.bodyMs / 1_000} s`, {
    field: 'the body',
    expected: 'a JSON body that is sent without pauses',
    hint: 'send the body without pauses; to send items slowly, use the part `input` of a multipart request',
    annotations: [{ code: 'restHint' }],
  });
}

const createBodyInterruptedFault = (): Fault =>
  new Fault('REQUEST_INVALID', 'the connection was closed before the body was complete');

/** Returns the fault PAYLOAD_TOO_LARGE for a body or one of its parts. */
export function createBodyTooLargeFault(what: string, bytesMax: number, advice?: Advice): Fault {
  return new Fault('PAYLOAD_TOO_LARGE', `${what} is larger than ${bytesMax} bytes`, {
    field: what,
    expected: `at most ${bytesMax} bytes`,
    ...advice,
  });
}

/**
 * Parses JSON. Numbers that JavaScript cannot represent exactly keep all their digits. The items of a submission are returned as JSON text.
 * @throws Fault REQUEST_INVALID.
 */
export function parseJson(text: string, what: string): unknown {
  if (isNestedDeeper(text, limits.jsonDepthMax))
    throw new Fault('REQUEST_INVALID', `${what} is nested too deeply`, {
      field: what,
      expected: `at most ${limits.jsonDepthMax} levels of arrays and objects`,
    });
  try {
    return withTypedParams(withExactItems(parseExactJson(text), text), text);
  } catch (error) {
    // Some messages of the parser quote the text, which can contain the values of variables.
    const message = getErrorMessage(error);
    const reason = message.includes('"') ? 'it has an unexpected character' : message.slice(0, 200);
    throw new Fault('REQUEST_INVALID', `${what} is not JSON: ${reason}`, {
      field: what,
      expected: 'a JSON object like {"code":{"text":"def map(item): …"},"input":{"items":[1,2]}}',
    });
  }
}
