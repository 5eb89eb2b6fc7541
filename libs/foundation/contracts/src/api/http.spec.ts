import { toHttpRequest } from './http.js';

describe('toHttpRequest', () => {
  it('encodes the fields of the path, and puts the defined other fields of a GET in the query', () => {
    const request = { job: 'a/b', after: undefined, limit: 5 };
    expect(toHttpRequest('GET /v1/jobs/{id}/logs?view=lines', request)).toEqual({
      method: 'GET',
      target: '/v1/jobs/a%2Fb/logs?view=lines&limit=5',
    });
  });

  it('puts the other fields of a PUT in the body', () => {
    expect(toHttpRequest('PUT /v1/locks/{name}', { name: 'stock', ttl: 5 })).toEqual({
      method: 'PUT',
      target: '/v1/locks/stock',
      body: { ttl: 5 },
    });
  });

  it('puts the fields of an upload in the query', () => {
    expect(toHttpRequest('POST /v1/jobs', { wait: '1 s' }, true).target).toBe('/v1/jobs?wait=1%20s');
  });
});
