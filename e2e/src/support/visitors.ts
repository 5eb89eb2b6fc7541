import { randomUUID } from 'node:crypto';
import { type TokenScope, api } from '@das/contracts';
import type { BrowserContextOptions } from 'playwright-core';
import { browserForTests, openPage, signIn } from './browser.js';
import { clusterForTests, shared } from './harness.js';

/** Gives the tests of a file a browser and a shared cluster. Each test gets new users, so that its pages show only its own jobs. */
export function visitorsForTests() {
  const getBrowser = browserForTests();
  const running = clusterForTests(shared.twoNodes);
  afterEach(() =>
    Promise.all(
      getBrowser()
        .contexts()
        .map((context) => context.close()),
    ),
  );
  const createUser = async (scopes: TokenScope[] = ['submit', 'folders']) => {
    const user = `user-${randomUUID().slice(0, 8)}`;
    const { id, token } = await running.node(1).call(api.createToken, { user, scopes });
    return {
      user,
      token,
      rest: running.node(1, token),
      revoke: () => running.node(1).call(api.revokeToken, { tokenId: id }),
    };
  };
  /** Creates a user, who opens the dashboard at `path` in a new browser profile. */
  const visit = async (path: string, options: BrowserContextOptions & { scopes?: TokenScope[] } = {}) => {
    const { scopes, ...others } = options;
    const user = await createUser(scopes);
    const page = await openPage(getBrowser(), others);
    const open = (to: string, tab = page) => tab.goto(`${user.rest.url}/#${to}`);
    await open(path);
    await signIn(page, user.token);
    return { ...user, page, open };
  };
  return { running, createUser, visit };
}
