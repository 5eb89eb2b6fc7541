// @tier ci
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { findStablePort } from '@das/embedded-servers';
import { type Mosquitto, openTestTunnel, startMosquitto } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock } from '../clock.js';
import { loadCommonConfig } from '../common-config.js';
import { type MqttConfig, connectToMqtt } from './connect-mqtt.js';

it.each([
  [{ DAS_MQTT_URL: 'broker:1883' }, /DAS_MQTT_URL: expected mqtt:/],
  [{ DAS_MQTT_URL: 'mqtt://broker:99999' }, /DAS_MQTT_URL: expected mqtt:/],
  [{ DAS_MQTT_URL: 'mqtt://me:secret@broker' }, /^(?!.*secret).*DAS_MQTT_USER/s],
  [{ DAS_MQTT_URL: 'mqtt://broker', DAS_NATS_URL: 'nats://a:1' }, /DAS_NATS_URL: .*DAS_MQTT_URL/],
  [{ DAS_MQTT_URL: 'mqtt://broker', DAS_BROKER_CA: 'ca.pem' }, /DAS_BROKER_CA: .*mqtts:/],
])('refuses the settings %j', (env, message) => {
  expect(() => loadCommonConfig({ DAS_NODE: 'n1', ...env })).toThrow(message);
});

describe('the connection to an MQTT broker', () => {
  needs('mosquitto');
  const dir = createTestFolder();
  const key = join(dir, 'key.pem');
  const cert = join(dir, 'cert.pem');
  let broker: Mosquitto;
  let tlsPort: number;

  beforeAll(async () => {
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=broker';
    const files = ['-keyout', key, '-out', cert, '-addext', 'subjectAltName=IP:127.0.0.1,DNS:far.example'];
    execFileSync('openssl', [...request.split(' '), ...files], { stdio: 'pipe' });
    tlsPort = await findStablePort();
    broker = await startMosquitto([`listener ${tlsPort} 127.0.0.1`, `certfile ${cert}`, `keyfile ${key}`]);
  });
  afterAll(() => broker?.stop());

  async function connect(url: string, env: Record<string, string> = {}): Promise<string> {
    const given = { DAS_NODE: 'n1', DAS_MQTT_URL: url, DAS_TOKEN: broker.token, DAS_CONNECT_TIMEOUT_MS: '100', ...env };
    return connectToMqtt(loadCommonConfig(given) as MqttConfig, 'test', new SystemClock()).then(
      (bus) => bus.close().then(() => 'connected'),
      (error: { message: string; hint: string }) => `${error.message} => ${error.hint}`,
    );
  }

  it('verifies the certificate with DAS_BROKER_CA and the host of the URL', async () => {
    const url = `mqtts://127.0.0.1:${tlsPort}`;
    expect(await connect(url, { DAS_BROKER_CA: cert })).toBe('connected');
    expect(await connect(url)).toMatch(/not trusted \(self-signed.* => set DAS_BROKER_CA/);
    expect(await connect(`mqtts://localhost:${tlsPort}`, { DAS_BROKER_CA: cert })).toMatch(/not trusted.*localhost/);
    expect(await connect(url, { DAS_BROKER_CA: key })).toMatch(/DAS_BROKER_CA: .*contains no certificate/);
    expect(await connect(url, { DAS_BROKER_CA: join(dir, 'none') })).toMatch(/DAS_BROKER_CA: cannot be read/);
  });

  it('verifies the host of the URL through a tunnel', async () => {
    using _tunnel = await openTestTunnel(dir, tlsPort);
    const tunnel = { DAS_BROKER_CA: cert, DAS_TUNNEL_FOLDER: dir };
    expect(await connect('mqtts://far.example:1', tunnel)).toBe('connected');
    expect(await connect('mqtts://10.1.2.3:1', tunnel)).toMatch(/not trusted.*10\.1\.2\.3/);
  });

  it('names a wrong password, user, address or scheme', async () => {
    expect(await connect(broker.url, { DAS_MQTT_PASSWORD: 'wrong' })).toMatch(
      /rejected the user das .* => .*DAS_MQTT_PASSWORD/,
    );
    expect(await connect(broker.url, { DAS_MQTT_USER: 'eve' })).toMatch(/rejected the user eve .* => .*DAS_MQTT_USER/);
    expect(await connect('mqtt://127.0.0.1:1')).toMatch(/cannot reach .*ECONNREFUSED.* => start the broker/);
    expect(await connect(`mqtt://127.0.0.1:${tlsPort}`)).toMatch(/ => .*mqtts:\/\/ for a port with TLS/);
    expect(await connect(`mqtts://127.0.0.1:${broker.port}`)).toMatch(/ => .*mqtt:\/\/ for a port without it/);
  });
});
