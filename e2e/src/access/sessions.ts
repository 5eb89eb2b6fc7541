import { requestHttp } from '@das/platform/basics';

/** Signs in like the page, and returns the headers that the page sends afterwards. */
export async function startSession(url: string, given: object, ca?: string): Promise<Record<string, string>> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(given) };
  const response = await requestHttp(`${url}/v1/session`, { ...request, ca });
  const { secret } = JSON.parse(await response.text()) as { secret: string };
  return { cookie: response.headers.get('set-cookie') ?? '', 'das-session': secret };
}

/** Returns the status with which a node answers a request that has these headers. */
export async function tryHeaders(url: string, headers: Record<string, string>, ca?: string): Promise<number> {
  const response = await requestHttp(`${url}/v1/session`, { headers, ca });
  await response.text();
  return response.status;
}
