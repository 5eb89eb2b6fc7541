import type { JobEvent, JobView } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { choosePresenter } from '../presenter.js';
import { progress, view } from '../testing/stub-cluster.js';
import { StallWatch } from './stall-watch.js';

const running = { step: 'map', item: 7, part: 'map:4-9', node: 'node-2', ms: 61_000 };
const text = 'item 8 has been running on node-2 for 1 min 01 s';

function startWatch(mode: { terminal?: boolean; json?: boolean } = {}, job: object = { running: [running] }) {
  const clock = new FakeClock();
  const lines: string[] = [];
  const io = {
    out: async () => undefined,
    err: (line: string) => void lines.push(line),
    terminal: mode.terminal === true,
  };
  const shown = choosePresenter(mode, io).openProgress({ clock });
  const readJob = async () => view('running', job) as JobView;
  return { clock, lines, watch: new StallWatch(clock, readJob, (note) => shown.showEvent(note)) };
}

describe('StallWatch', () => {
  it.each([true, false])('names the oldest running item after a minute (terminal: %s)', async (terminal) => {
    const { clock, lines } = startWatch({ terminal });
    await clock.advanceAsync(60_000);
    expect(lines).toEqual([`note: ${text}`]);
  });

  it('reports each advance once', () => {
    const { watch } = startWatch();
    const before = watch.takeAdvance();
    watch.handleEvent(progress as JobEvent);
    expect(before).toBe(false);
    expect(watch.takeAdvance()).toBe(true);
    expect(watch.takeAdvance()).toBe(false);
  });

  it('gives the item as data with --json', async () => {
    const { clock, lines } = startWatch({ json: true });
    await clock.advanceAsync(60_000);
    expect(JSON.parse(lines.join())).toMatchObject({ event: 'note', message: text, running });
  });

  it('counts from the last finished item, and doubles the pause between notes', async () => {
    const { clock, lines, watch } = startWatch();
    const countAfter = async (ms: number) => (await clock.advanceAsync(ms), lines.length);
    await clock.advanceAsync(50_000);
    watch.handleEvent(progress as JobEvent);
    expect(await countAfter(50_000)).toBe(0);
    watch.handleEvent({ ...progress, running: 1 } as JobEvent);
    expect(await countAfter(10_000)).toBe(1);
    expect(await countAfter(119_000)).toBe(1);
    expect(await countAfter(1_000)).toBe(2);
    watch.close();
    expect(await countAfter(3_600_000)).toBe(2);
  });

  it('is silent while no item runs', async () => {
    const { clock, lines } = startWatch({}, {});
    await clock.advanceAsync(600_000);
    expect(lines).toEqual([]);
  });
});
