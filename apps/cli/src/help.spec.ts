import { StubCluster } from './testing/stub-cluster.js';

describe('a person who wants to pause a job', () => {
  const stub = StubCluster.forTests();

  it.each(['pause 7', 'resume 7', 'set 7 pause', 'set 7 paused=true'])('gets the command from das %s', async (line) =>
    expect(await stub.das(line.split(' '))).toMatchObject({
      code: 2,
      err: expect.stringContaining('`das set 7 concurrency=0`'),
    }),
  );
});
