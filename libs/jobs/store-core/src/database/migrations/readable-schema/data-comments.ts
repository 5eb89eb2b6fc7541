import { compressed, describeRelation, generation, jobNo, partKind } from './describe.js';

const output = {
  job_no: jobNo,
  generation,
  kind: 'The kind of the output: 0 map, 1 shuffle, 2 reduce, 3 gather, 4 main, 5 command, 6 files.',
  bucket: 'The bucket of shuffle output. Otherwise 0.',
  from_item:
    'The index of the first item, from 0. For reduce, it is the bucket. For command output, it is an offset in bytes.',
  to_item:
    'The index after the last item. For command output, it is the number of bytes of standard output before this row.',
  seq: 'The position among the rows with the same from_item.',
  bytes: 'The size of the data before compression (bytes).',
  compressed,
  data: 'The output. Results are one line of JSON each.',
};

export const dataComments = [
  describeRelation('table blocks', 'The input items of jobs, in blocks. The items of a range are not stored.', {
    from_item: 'The index of the first item, from 0.',
    to_item: 'The index after the last item.',
    job_no: jobNo,
    no: 'The position of the block in the input, from 0.',
    bytes: 'The size of the data before compression (bytes).',
    generation,
    compressed,
    digest: 'The digest of the items, by which the store recognizes a repeated block.',
    data: 'The items, one line of JSON each.',
  }),
  describeRelation('table outputs', 'The committed output of jobs.', {
    ...output,
    commit_no: 'For the results of items: the number of their commit within the job, from 1. Otherwise 0.',
    failed: 'True if the row has the error line of an item that failed permanently.',
  }),
  describeRelation('table staged_outputs', 'Output that an attempt has stored early. Its commit moves it to outputs.', {
    ...output,
    part_kind: partKind,
    part_from: 'The column from_item of the part in open_parts.',
    part_to: 'The column to_item of the part in open_parts.',
    part_tries: 'The column tries of the part in open_parts.',
    attempt: 'The number of the attempt within its part.',
    run: 'Separates the output of several runs of the same attempt.',
  }),
  describeRelation('table commit_counters', 'Numbers the commits of each job in the order of their visibility.', {
    job_no: jobNo,
    last_no: 'The last number that was given. See outputs.commit_no.',
  }),
  describeRelation('table blobs', 'Scripts, and the bytes of objects if objects are stored in Postgres.', {
    digest: 'The SHA-256 digest of a script (see jobs.code), or the key of an object (see objects.key).',
    chunk: 'The position of this piece, from 0.',
    touched_at: 'The last time at which the piece was stored (ms since 1970).',
    data: 'The bytes of the piece.',
    compressed,
  }),
  describeRelation(
    'table objects',
    'Stored copies of files and bundles. The setting DAS_OBJECTS says where their bytes are.',
    {
      bytes: 'The size of the complete object (bytes).',
      touched_at: 'Approximately the last time at which the copy was used (ms since 1970). Unused copies expire.',
      pages: 'During the upload: the number of pages that are confirmed as stored.',
      files: 'For a code bundle: the number of its files. Otherwise null.',
      sealed: 'True if the upload is complete.',
      doubted: 'True if the copy was reported as damaged, and no check has refuted the report.',
      key: 'The name of the copy in the storage.',
      sha256: 'The SHA-256 digest of the content. It can be null during the upload.',
      users: 'The users who have sent these bytes.',
      job: 'The ID of the job at whose end an unfinished upload is deleted, or null.',
    },
  ),
  describeRelation('table gone_objects', 'Deleted copies of objects whose bytes may still be in the storage.', {
    key: 'The name of the copy in the storage.',
  }),
  describeRelation('table job_objects', 'The objects to which each job refers, and which therefore must stay.', {
    job_no: jobNo,
    sha256: 'The digest of the object. See objects.sha256.',
  }),
];
