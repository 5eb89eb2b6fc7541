import { EventEmitter } from 'node:events';
import os from 'node:os';
import type { HttpAdapterHost } from '@nestjs/core';
import { type CommonSettings, CredentialFile } from '@das/platform';
import { FakeClock } from '@das/testing';
import { type ApiSettings, apiConfig } from '../shared/config.js';
import { RestAddressService } from './rest-address.service.js';

describe('the address of the API for other nodes', () => {
  afterEach(() => jest.restoreAllMocks());

  it('cannot contain a password, because all members and clients receive it', () => {
    expect(apiConfig.safeParse({ DAS_REST_URL: 'https://anna:hush@das.example' }).success).toBe(false);
  });

  it.each([
    ['::', 'IPv6', 'http://[2001:db8::1]:80'],
    ['0.0.0.0', 'IPv4', 'http://127.0.0.1:80'],
  ])(
    'is an IPv6 address only if the machine has no other one and the API listens on it (%s)',
    (address, family, url) => {
      const entry = { netmask: '', mac: '', cidr: null, internal: false, family: 'IPv6' as const };
      const eth0 = [
        { ...entry, address: 'fe80::1', scopeid: 2 },
        { ...entry, address: '2001:db8::1', scopeid: 0 },
      ];
      jest.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0 });
      const server = Object.assign(new EventEmitter(), { address: () => ({ address, family, port: 80 }) });
      const adapter = { httpAdapter: { getHttpServer: () => server } } as unknown as HttpAdapterHost;
      const log = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
      const describeNode = jest.fn();
      const settings = {} as ApiSettings;
      new RestAddressService(
        new FakeClock(),
        {},
        new CredentialFile(),
        log,
        describeNode,
        settings,
        {} as CommonSettings,
        adapter,
      ).onApplicationBootstrap();
      server.emit('listening');
      expect(describeNode).toHaveBeenCalledWith({ restUrl: url });
    },
  );
});
