import { Fault } from '@das/contracts';
import { GroupCommit } from './group-commit.js';

const newTask = (task: string, change: { key?: string; alone?: boolean; bytes?: number } = {}) => ({
  task,
  key: task,
  alone: false,
  bytes: 1,
  ...change,
});

describe('group commit', () => {
  /** Creates a {@link GroupCommit} whose batches end only when the test calls `end` or `fail`. */
  function createControlledGroup() {
    const batches: {
      tasks: readonly string[];
      end: (results?: (string | Error)[]) => void;
      fail: (reason: Error) => void;
    }[] = [];
    let signalArrival: () => void = () => undefined;
    const group = new GroupCommit<string, string>(
      (tasks) =>
        new Promise((resolve, reject) => {
          batches.push({
            tasks,
            end: (results) => resolve(results ?? tasks.map((task) => `${task} done`)),
            fail: reject,
          });
          signalArrival();
        }),
    );
    const batch = async (no: number) => {
      while (batches.length <= no) await new Promise<void>((resolve) => (signalArrival = resolve));
      return batches[no]!;
    };
    return { group, batch };
  }

  it('runs a task at once if idle, and further tasks as the next batch', async () => {
    const { group, batch } = createControlledGroup();
    const a = group.submit(newTask('a'));
    const first = await batch(0);
    const b = group.submit(newTask('b'));
    const c = group.submit(newTask('c'));
    expect(first.tasks).toEqual(['a']);
    first.end();
    const second = await batch(1);
    expect(second.tasks).toEqual(['b', 'c']);
    second.end(['b done', new Error('c refused')]);
    await expect(Promise.allSettled([a, b, c])).resolves.toMatchObject([
      { value: 'a done' },
      { value: 'b done' },
      { reason: { message: 'c refused' } },
    ]);
    await group.waitUntilIdle();
  });

  it('runs tasks with the same key, and tasks that must run alone, in separate batches and in order', async () => {
    const { group, batch } = createControlledGroup();
    const all = [
      newTask('a1', { key: 'a' }),
      newTask('b'),
      newTask('a2', { key: 'a' }),
      newTask('seal', { alone: true }),
      newTask('a3', { key: 'a' }),
    ].map((task) => group.submit(task));
    const batches: (readonly string[])[] = [];
    for (let no = 0; no < 4; no++) {
      const next = await batch(no);
      batches.push(next.tasks);
      next.end();
    }
    await Promise.all(all);
    expect(batches).toEqual([['a1', 'b'], ['a2'], ['seal'], ['a3']]);
  });

  it('runs the tasks of a failed batch one by one, unless all would fail for the same reason', async () => {
    const { group, batch } = createControlledGroup();
    const a = group.submit(newTask('a'));
    const b = group.submit(newTask('b'));
    (await batch(0)).fail(new Error('one task is invalid'));
    (await batch(1)).end();
    (await batch(2)).fail(new Error('b is bad'));
    await expect(Promise.allSettled([a, b])).resolves.toMatchObject([
      { value: 'a done' },
      { reason: { message: 'b is bad' } },
    ]);
    const away = [group.submit(newTask('c')), group.submit(newTask('d'))];
    (await batch(3)).fail(new Fault('STORE_UNAVAILABLE', 'away'));
    await expect(Promise.allSettled(away)).resolves.toMatchObject([
      { reason: { code: 'STORE_UNAVAILABLE' } },
      { reason: { code: 'STORE_UNAVAILABLE' } },
    ]);
  });

  it('limits the tasks and bytes of a batch, and the waiting bytes', async () => {
    const { group, batch } = createControlledGroup();
    const mib = 1024 * 1024;
    const large = Array.from({ length: 5 }, (_, i) => group.submit(newTask(`${i}`, { bytes: 3 * mib })));
    const sizes: number[] = [];
    for (let no = 0; no < 3; no++) {
      const next = await batch(no);
      sizes.push(next.tasks.length);
      next.end();
    }
    await Promise.all(large);
    expect(sizes).toEqual([2, 2, 1]);
    const many = Array.from({ length: 300 }, (_, i) => group.submit(newTask(`m${i}`)));
    const first = await batch(3);
    const second = batch(4);
    expect(first.tasks).toHaveLength(256);
    expect(() => void group.submit(newTask('huge', { bytes: 128 * mib }))).toThrow('too many commits are waiting');
    first.end();
    (await second).end();
    await Promise.all(many);
    await group.waitUntilIdle();
  });
});
