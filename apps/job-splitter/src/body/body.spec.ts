import { parseJson } from './body.js';

it.each(['{"env":{"KEY":hunter2}}', 'hunter2', '{"env":{"KEY":"hunter2" x}}', '{"env":{"KEY":"hunter2'])(
  'does not quote the invalid JSON %s',
  (text) => expect(() => parseJson(text, 'the body')).toThrow(/^the body is not JSON: (?!.*(hunter|'h'))/),
);
