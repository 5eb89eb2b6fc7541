// The one test file that Jest sees in the queue. It loads the spec files into one sandbox, so that Nest, zod and the contracts load once.
const { join } = require('node:path');

for (const file of JSON.parse(process.env.DAS_TEST_FILES)) {
  describe(file, () => {
    require(join(__dirname, '../..', file));
    afterAll(() => {
      jest.restoreAllMocks();
      jest.useRealTimers();
    });
  });
}
