import { parseProcessStat } from './process-stat.js';

it('finds the fields behind a name with brackets', () =>
  expect(parseProcessStat('1 (a) b) S 4 5 6 7 8')).toMatchObject({
    state: 'S',
    group: '5',
    foregroundGroup: '8',
    nice: '',
  }));
