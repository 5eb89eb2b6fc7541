import { failureSchema } from '../job.js';
import { annotateOption, joinAnnotations, reword } from './annotations.js';

const failure = { code: 'NODE_NONE_FITS', message: 'add --sandbox' };

it('a failure keeps its annotations', () => {
  const annotated = { ...failure, annotations: [annotateOption('sandbox')] };
  expect(failureSchema.parse(annotated)).toEqual(annotated);
});

it.each([
  ['version 0.3.0', {}],
  ['a later version', { annotations: [{ code: 'new' }] }],
])('a failure of %s has only its text', (_, more) =>
  expect(failureSchema.parse({ ...failure, ...more })).toEqual(failure),
);

it('a client replaces the longest quote first, and keeps those that it has no words for', () => {
  const annotations = [
    annotateOption('include'),
    annotateOption('include', '--include a', ['a']),
    annotateOption('gpus'),
  ];
  const text = reword('--include a, --include or --gpus', { annotations }, (one) =>
    one.code === 'option' && one.option === 'include' ? `[${one.values?.join() ?? ''}]` : undefined,
  );
  expect(text).toBe('[a], [] or --gpus');
});

it('a text that joins equal reasons has their annotation once', () => {
  const reason = { annotations: [annotateOption('gpus')] };
  expect(joinAnnotations([reason, {}, reason])).toEqual(reason.annotations);
});
