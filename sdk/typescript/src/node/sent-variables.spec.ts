import { listWithheld, selectVariables } from './sent-variables.js';

const ofApplication = {
  ...{ STAGE: 'production', PGSSLMODE: 'verify-full', DB_PASSWORD: 'swordfish', STRIPE: 'sk_live_4eC39Hq', DEBUG: '1' },
  ...{ NATS_URL: 'nats://bus', OIDC_AUTHORITY: 'https://login', AWS_SESSION_TOKEN: 'x', USER_SERVICE_HOST: '10.0.0.1' },
};
const ofMachine = {
  ...{ PATH: '/bin', HOSTNAME: 'shop-7', PM2_HOME: '/pm2', KUBERNETES_SERVICE_HOST: '10.0.0.2', TERM: 'xterm' },
  ...{ DB_PORT_5432_TCP_ADDR: '10.0.0.3', SSH_AUTH_SOCK: '/agent', DAS_TOKEN: 'of the cluster' },
};
const unsendable = { COPY: 'Bearer of the cluster', 'spring.mode': 'on' };
const context = { folder: '/', readAt: 0, variables: { ...ofApplication, ...ofMachine, ...unsendable } };

describe('the option env', () => {
  it("sends with 'all' the variables of the application, and names the plain words among them", () => {
    expect(selectVariables('all', context).values).toEqual({
      ...ofApplication,
      DAS_UNMASKED_VARIABLES: 'PGSSLMODE STAGE',
    });
    expect(listWithheld({ env: 'all' }, context)).toEqual({ withheld: Object.keys(unsendable), probed: [] });
  });

  it('withholds each other variable of the application, also if a session can have its name', () => {
    const { withheld, probed } = listWithheld({ env: { STAGE: undefined } }, context);
    expect(probed).toEqual(['DB_PORT_5432_TCP_ADDR', 'DEBUG', 'KUBERNETES_SERVICE_HOST', 'PM2_HOME']);
    expect(new Set(withheld)).toEqual(
      new Set([...probed!, ...Object.keys({ ...ofApplication, ...unsendable }).filter((name) => name !== 'STAGE')]),
    );
  });

  it('refuses a single name, whose characters would be the values', () => {
    expect(() => selectVariables('STAGE' as never, context)).toThrow('a list of names');
  });
});
