import { X509Certificate } from 'node:crypto';
import { createTestFolder } from '@das/testing/folder';
import { setUpKubernetes } from './deployment.js';

describe('the secrets for Kubernetes', () => {
  let files: Record<string, string>;
  beforeAll(async () => {
    const { items } = (await setUpKubernetes(createTestFolder(), 'das', Date.now())) as { items: { data: object }[] };
    const entries = items.flatMap(({ data }) => Object.entries(data));
    files = Object.fromEntries(entries.map(([name, text]) => [name, atob(text)]));
  });

  it('verify the database, and choose its primary', () => {
    const parameters = Object.fromEntries(new URL(files['url']!).searchParams);
    expect(parameters).toMatchObject({ sslmode: 'verify-full', target_session_attrs: 'primary' });
  });

  it('join three NATS servers by TLS, and keep their monitoring private', () => {
    const configurations = Object.keys(files).filter((name) => name.endsWith('.conf'));
    expect(configurations).toHaveLength(3);
    for (const name of configurations) {
      expect(files[name]).toMatch(
        /routes: \["tls:[^"]+","tls:[^"]+"\], tls \{.* ca_file: "\/setup\/bus\/routes-ca\.crt"/,
      );
      expect(files[name]).toContain('http: "127.0.0.1:8222"');
    }
  });

  it('let no certificate of a client or a node pass as a route', () => {
    const read = (name: string) => new X509Certificate(files[name]!);
    const { publicKey } = read('routes-ca.crt');
    expect(['routes.pem', 'ca.crt'].map((name) => read(name).verify(publicKey))).toEqual([true, false]);
  });
});
