import { loadConfig } from '@das/platform';
import { sortByStartOrder, nodeConfig } from './config.js';
import { checkPorts } from './node.js';

const parseServices = (list?: string) => loadConfig(nodeConfig, { DAS_NODE_SERVICES: list }).DAS_NODE_SERVICES;

describe('the services of a node', () => {
  it('are all six by default', () => expect(sortByStartOrder(parseServices())).toHaveLength(6));
  it('start with the results-store and end with the API', () => {
    const order = sortByStartOrder(parseServices());
    expect(order[0]).toBe('results-store');
    expect(order.at(-1)).toBe('job-splitter');
  });
  it('are the listed ones, each once', () => {
    expect(sortByStartOrder(parseServices('executor, membership,executor'))).toEqual(['membership', 'executor']);
  });
  it.each(['gateway', ','])('are rejected if the list is %p', (list) => {
    expect(() => parseServices(list)).toThrow(/DAS_NODE_SERVICES/);
  });
});

describe('the ports of a node', () => {
  it('are rejected if two settings have the same port, with a suggestion', () => {
    const env = { DAS_REST_PORT: '7000', DAS_GOSSIP_PORT: '7946', DAS_METRICS_PORT: '7000' };
    expect(() => checkPorts(env)).toThrow(
      'DAS_METRICS_PORT: 7000 is also the port of DAS_REST_PORT; set another port, or 0 for a free one',
    );
  });
  it('are accepted if they are 0, missing or different', () => {
    for (const env of [{}, { DAS_REST_PORT: '0', DAS_METRICS_PORT: '0' }, { DAS_REST_PORT: '1', DAS_GOSSIP_PORT: '2' }])
      expect(() => checkPorts(env)).not.toThrow();
  });
});
