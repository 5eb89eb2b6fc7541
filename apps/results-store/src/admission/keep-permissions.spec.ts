import { keepPermissions } from './keep-permissions.js';

function start(addPermissions: () => Promise<boolean>, connected = true) {
  const log = { info: jest.fn(), warn: jest.fn() };
  const onConnection = jest.fn((_listener: (connected: boolean) => void) => () => undefined);
  keepPermissions({ bus: { connected, onConnection }, log, addPermissions });
  return { log, notify: onConnection.mock.calls[0]![0] };
}

it('checks the permissions at the start and after each new connection, and logs only a change', async () => {
  const addPermissions = jest.fn<Promise<boolean>, []>().mockResolvedValueOnce(true).mockResolvedValue(false);
  const { log, notify } = start(addPermissions);
  notify(false);
  notify(true);
  await Promise.resolve();
  expect(addPermissions).toHaveBeenCalledTimes(2);
  expect(log.info).toHaveBeenCalledTimes(1);
});

it.each([true, false])('warns of a failed check only if no new connection will repeat it (%s)', async (connected) => {
  const { log } = start(() => Promise.reject(new Error('timeout')), connected);
  await Promise.resolve();
  expect(log.warn).toHaveBeenCalledTimes(Number(connected));
});
