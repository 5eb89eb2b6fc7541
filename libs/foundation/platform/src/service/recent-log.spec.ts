import { recentLogLinesMax } from '@das/contracts';
import { RecentLog } from './recent-log.js';

const openLog = () => new RecentLog('executor', { now: () => 7 as never });

describe('the recent log of a service', () => {
  it('keeps only the newest lines', () => {
    const log = openLog();
    for (let n = 0; n <= recentLogLinesMax; n += 1) log.add('info', {}, `line ${n}`);
    expect(log.lines).toHaveLength(recentLogLinesMax);
    expect(log.lines[0]).toEqual({ at: 7, service: 'executor', level: 'info', message: 'line 1' });
  });

  it('names the cause of an error once, and omits debug lines and the lines of other nodes', () => {
    const log = openLog();
    const err = new Error('disk full');
    log.add('error', { err }, 'cannot write');
    log.add('warn', { err }, 'cannot write (disk full)');
    log.add('debug', {}, 'detail');
    log.add('info', { origin: 'node-2/executor' }, 'copied');
    expect(log.lines.map(({ message }) => message)).toEqual(['cannot write: disk full', 'cannot write (disk full)']);
  });
});
