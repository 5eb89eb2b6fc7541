import { parseNodeId } from '@das/kernel';
import { MembershipFigures } from './membership-figures.js';
import { toPrometheusText } from '../prometheus.js';

const node = parseNodeId('node-a');
const report = (startedAt: number, notes: Record<string, number>) => ({
  node,
  startedAt,
  healthScore: 1,
  members: { alive: 3, suspect: 1, dead: 0, left: 0 },
  notes,
});

describe('MembershipFigures', () => {
  const countNotes = (figures: MembershipFigures): Record<string, number> =>
    Object.fromEntries(
      figures
        .listSamples(node)
        .flatMap(({ metric, attributes, value }) =>
          metric.name === 'das.membership.notes' ? [[attributes['code'] ?? '', value]] : [],
        ),
    );

  it('returns no samples before the first report', () => expect(new MembershipFigures().listSamples(node)).toEqual([]));

  it('returns the latest figures in the format of collectors', () => {
    const figures = new MembershipFigures();
    figures.recordReport(report(1, { 'wire.label': 1 }));
    figures.recordReport(report(1, { 'wire.label': 4, ownName: 2 }));
    const text = toPrometheusText(figures.listSamples(node));
    expect(text).toContain('das_membership_notes_total{node="node-a",code="wire.label"} 4\n');
    expect(text).toContain('das_membership_members{node="node-a",state="suspect"} 1\n');
    expect(text).toContain('das_membership_health{node="node-a"} 1\n');
  });

  it('never decreases a counter when the service restarts', () => {
    const figures = new MembershipFigures();
    figures.recordReport(report(1, { paused: 5, ownName: 1 }));
    figures.recordReport(report(2, { paused: 1 }));
    expect(countNotes(figures)).toEqual({ paused: 6, ownName: 1 });
    figures.recordReport(report(2, { paused: 2 }));
    figures.recordReport(report(3, {}));
    expect(countNotes(figures)).toEqual({ paused: 7, ownName: 1 });
  });

  it('limits the number of codes', () => {
    const figures = new MembershipFigures();
    figures.recordReport(report(1, Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`code${i}`, 1]))));
    expect(Object.keys(countNotes(figures))).toHaveLength(100);
  });
});
