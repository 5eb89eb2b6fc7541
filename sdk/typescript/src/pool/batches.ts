/* The rules of `batchSize` that the workers of a pool and local jobs share. */
import { isError } from './error-values.js';

/**
 * Returns the encoded result or the error of each item of a batch. `returned` is the result of the call.
 * @throws TypeError if it does not fit the batch.
 */
export async function encodeBatch<Encoded>(
  returned: unknown,
  count: number,
  encode: (result: unknown) => Encoded | Promise<Encoded>,
): Promise<Array<Encoded | Error>> {
  if (returned === undefined || returned === null) return Array<Encoded>(count).fill(await encode(undefined));
  if (!Array.isArray(returned) || returned.length !== count) {
    const result = Array.isArray(returned) ? `an array of ${returned.length}` : 'no array';
    throw new TypeError(
      `the function got a batch of ${count}, but returned ${result}; return an array with one element for each item, or nothing`,
    );
  }
  const outcomes: Array<Encoded | Error> = [];
  for (const result of returned) {
    try {
      outcomes.push(isError(result) ? result : await encode(result));
    } catch (thrown) {
      outcomes.push(isError(thrown) ? thrown : new Error(String(thrown)));
    }
  }
  return outcomes;
}
