// @tier ci
import { needs } from '@das/testing/run';
import { useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { createPythonJob, mapRange, runPart } from '../testing/runtime-parts.js';

const script = `
import array, dataclasses, datetime, decimal, pathlib, uuid
class Basket:
    def item(self): return 1
    def tolist(self): return []
class Index:
    def __index__(self): return 7
@dataclasses.dataclass
class Point:
    x: int
    at: datetime.date
day = datetime.date(2024, 2, 29)
nan = float("nan")
values = [
    [array.array("d", [1.5]), Index()],
    [day, datetime.datetime(2024, 2, 29, 1, 2, tzinfo=datetime.timezone.utc), decimal.Decimal("0.10")],
    [uuid.UUID(int=1), pathlib.Path("a") / "b", Point(1, day)],
    {Index(): 1, day: 2, "plain": 3},
    {"n": [nan, 1.5, {"x": nan}]},
    {1, 2},
    Basket(),
]
def map(item): return values[item]
`;

describe('the results of a Python script', () => {
  const { load } = useWorkers(benchHarness);

  const run = async (strictJson: boolean) => {
    const { worker } = await load({ ...createPythonJob(script), strictJson });
    const { lines, failures } = await runPart(worker, mapRange(0, 7));
    return { lines, failed: failures.map(({ item }) => item) };
  };

  it('become JSON if their types are documented, and NaN becomes null', async () => {
    const { lines, failed } = await run(false);
    expect(lines).toEqual([
      '[[1.5],7]',
      '["2024-02-29","2024-02-29T01:02:00+00:00","0.10"]',
      '["00000000-0000-0000-0000-000000000001","a/b",{"x":1,"at":"2024-02-29"}]',
      '{"7":1,"2024-02-29":2,"plain":3}',
      '{"n":[null,1.5,{"x":null}]}',
    ]);
    expect(failed).toEqual([5, 6]);
  });

  it('fail for NaN if the job requires strict JSON', async () => {
    expect((await run(true)).failed).toEqual([4, 5, 6]);
  });

  it.each([
    ['[1, float("inf")]', 'str(x)'],
    ['[{1: "a", "1": "b"}]', 'the same text'],
    ['{None: 1, "null": 2}', 'the same text'],
    ['{(1, 2): 3}', 'a key of a result must be text or a number, not a tuple'],
  ])('fail if JSON would lose a part of %s', async (value, cause) => {
    const { worker } = await load(createPythonJob(`def map(_): return ${value}`));
    expect((await runPart(worker, mapRange(0, 1))).failures).toMatchObject([
      { message: expect.stringContaining(cause) },
    ]);
  });

  describe('with numpy and pandas', () => {
    needs('pandas');
    const imports =
      'import numpy as np, pandas as pd\nframe = pd.DataFrame({"k": ["a", "b"], "n": [1, 2], "x": [0.5, 1]})';
    const converted = {
      '[np.int8(3), np.bool_(1), np.eye(1)]': '[3,true,[[1.0]]]',
      'np.datetime64("2024-02-29T01:02:03.000000004")': '"2024-02-29T01:02:03.000000004"',
      'np.array([["2024-02-29", "NaT"]], "M8[D]")': '[["2024-02-29",null]]',
      'np.array([(1, 2)], [("a", "i4"), ("b", "f8")])': '[{"a":1,"b":2.0}]',
      'np.ma.array([1, 2], mask=[0, 1])': '[1,null]',
      'frame[["n", "x"]].max()': '{"n":2.0,"x":1.0}',
      'frame[frame.n > 1]': '[{"index":1,"k":"b","n":2,"x":1.0}]',
      'frame[frame.n > 1].reset_index(drop=True)': '[{"k":"b","n":2,"x":1.0}]',
      'pd.DataFrame({"n": [1, 2]}, index=[2020, 2021])': '[{"index":2020,"n":1},{"index":2021,"n":2}]',
      'frame.groupby("k")[["n"]].sum()': '[{"k":"a","n":1},{"k":"b","n":2}]',
      'frame[["n"]].agg(["max"])': '[{"index":"max","n":2}]',
      '[pd.NaT, pd.NA, pd.Timestamp("2024-02-29"), frame.columns]': '[null,null,"2024-02-29T00:00:00",["k","n","x"]]',
    };
    const refused = ['pd.Series([1, 2], ["a", "a"])', 'frame[["n", "n"]]', 'np.array([1], "m8[ns]")'];

    it('keep their names and times, or fail', async () => {
      const values = [...Object.keys(converted), ...refused];
      const { worker } = await load(createPythonJob(`${imports}\ndef map(at): return [${values.join()}][at]\n`));
      const { lines, failures } = await runPart(worker, mapRange(0, values.length));
      expect(lines).toEqual(Object.values(converted));
      expect(failures.map(({ item }) => values[item])).toEqual(refused);
    });
  });
});
