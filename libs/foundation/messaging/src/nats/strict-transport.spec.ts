import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { connectNats } from './connect.js';

it('refuses a message that arrives before TLS begins', async () => {
  const greeting = 'INFO {"tls_required":true,"proto":1}\r\nMSG a 1 2\r\nhi\r\n';
  const server = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .resume()
      .write(greeting),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const url = `tls://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await expect(connectNats({ url, name: 'test' })).rejects.toThrow('unencrypted data');
  } finally {
    server.close();
  }
});
