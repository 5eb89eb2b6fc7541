import { fitProcessLimits, listLowerLimits, lowerProcessLimit, parseProcessLimits } from './process-limits.js';

it('reads the limits that ulimit sets', () => {
  const text = `Limit                     Soft Limit           Hard Limit           Units
Max stack size            8388608              unlimited            bytes
Max core file size        0                    unlimited            bytes
Max open files            1024                 4096                 files
Max nice priority         0                    0`;
  expect(parseProcessLimits(text)).toEqual({
    STACK: [8_388_608, null],
    CORE: [0, null],
    NOFILE: [1_024, 4_096],
    NICE: [0, 0],
  });
});

it('lowers a limit to the hard limit of the node', () => {
  const wanted = { STACK: [null, null], AS: [10, 50], NOFILE: [900, 900], CPU: [1, null] } as const;
  expect(fitProcessLimits(wanted, { STACK: [8, 64], AS: [5, 20], NOFILE: [1, 500] })).toEqual({
    STACK: [64, 64],
    AS: [10, 20],
    NOFILE: [500, 500],
    CPU: [1, null],
  });
});

it.each([
  ['NOFILE', 524_288, 256, true],
  ['NOFILE', 256, 256, false],
  ['NOFILE', 1_048_576, 524_288, false],
  ['NPROC', 60_000, 100, true],
  ['NPROC', 60_000, 30_000, false],
  ['FSIZE', null, 2 ** 40, true],
  ['STACK', null, null, false],
  ['CORE', null, 0, false],
  ['RTPRIO', 95, 0, false],
])('names a limit that an item could reach only on the node: %s, %s, %s', (name, home, node, isNamed) =>
  expect(listLowerLimits({ [name]: [0, home], AS: [1, 1] }, { [name]: [0, node] })).toEqual(
    isNamed ? [`RLIMIT_${name}`] : [],
  ),
);

it('passes no limit that a client does not read', () => {
  expect(fitProcessLimits({ LOCKS: [99, 99], OFILE: [null, null] }, {})).toEqual({});
});

it.each([
  [{}, [20, 20]],
  [{ NPROC: [10, null] }, [10, 20]],
  [{ NPROC: [null, 5_000] }, [20, 20]],
] as const)('takes the minimum of %j and the limit of a job', (limits, lowered) =>
  expect(lowerProcessLimit(limits, 'NPROC', 20)).toEqual({ NPROC: lowered }),
);
