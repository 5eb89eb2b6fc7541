import { addNetworkHint } from './network-hint.js';

describe('the hint for --network', () => {
  it.each([
    {
      message: 'RuntimeError: query failed after 5 attempt(s): <urlopen error [Errno 97] Address family not supported>',
    },
    { message: 'RuntimeError: no data', traceback: 'socket.gaierror: [Errno -3] Temporary failure in name resolution' },
    { message: 'TypeError: fetch failed', traceback: 'Caused by: Error: getaddrinfo EAI_AGAIN example.org' },
    { message: 'the command ended with exit code 6: curl: (6) Could not resolve host: example.org' },
  ])('is added to $message', (failure) => expect(addNetworkHint(failure).hint).toContain('--network'));

  it.each([
    { message: "FileNotFoundError: [Errno 2] No such file or directory: 'a'", hint: 'send the file' },
    { message: "ModuleNotFoundError: No module named 'a'" },
    { code: 'ITEM_LIMIT', message: 'out of memory', traceback: 'ENETUNREACH', hint: 'raise --memory' } as const,
  ])('is not added to $message', (failure) => expect(addNetworkHint(failure)).toEqual(failure));
});
