import { toTraceHeaders } from './trace-headers.js';

const valid = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';

function convert(traceparent: string | undefined) {
  const notes: string[] = [];
  return { headers: toTraceHeaders(traceparent, (text) => notes.push(text)), notes };
}

it('passes a valid TRACEPARENT on', () => {
  expect(convert(valid)).toEqual({ headers: { traceparent: valid }, notes: [] });
});

it.each([undefined, ''])('sends no header for %p', (unset) => {
  expect(convert(unset)).toEqual({ headers: {}, notes: [] });
});

it.each(['x', `${valid}\n`, valid.toUpperCase(), `00-${'0'.repeat(32)}-00f067aa0ba902b7-01`])(
  'explains that %p is invalid',
  (invalid) => {
    expect(convert(invalid)).toEqual({ headers: {}, notes: [expect.stringContaining('TRACEPARENT is invalid')] });
  },
);
