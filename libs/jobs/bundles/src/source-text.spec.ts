import { decodeSource } from './source-text.js';

const python = (text: string, encoding: BufferEncoding = 'latin1'): Promise<string> =>
  decodeSource(Buffer.from(text, encoding), 'job.py');

describe('decodeSource', () => {
  it('uses the encoding that the first two lines declare, like Python, and UTF-8 by default', async () => {
    for (const head of ['# -*- coding: latin-1 -*-\n', '#!/usr/bin/python3\n# vim: set fileencoding=iso-8859-1 :\r\n'])
      expect(await python(`${head}x = "caf\u00e9\u0085"`)).toBe(`${head}x = "caf\u00e9\u0085"`);
    expect(await python('x = "café"', 'utf8')).toBe('x = "café"');
    expect(await python('\ufeff# coding: utf-8\nx = "é"', 'utf8')).toBe('\ufeff# coding: utf-8\nx = "é"');
    expect(await decodeSource(Buffer.from('# coding: koi8-r\nx = "\xc1"', 'latin1'), 'job.py')).toContain('"а"');
  });

  it('reports the line that does not have the declared encoding', async () => {
    const fault = { code: 'SCRIPT_SYNTAX', details: expect.objectContaining({ line: 2, field: 'code' }) as unknown };
    for (const head of ['', '# coding: utf-8', '# coding: ascii', '# coding: no-such-thing'])
      await expect(python(`${head}\nx = "\xe9"`)).rejects.toThrow(expect.objectContaining(fault));
    // Python reads the comment with the encoding only in the first two lines.
    await expect(python('x = 1\n# coding: latin-1\n"\xe9"')).rejects.toThrow('job.py, line 3: the text is not UTF-8');
  });

  it('uses UTF-8 for other languages', async () => {
    expect(await decodeSource(Buffer.from('# coding: latin-1\né'), 'job.js')).toContain('é');
    expect(await decodeSource(Buffer.from('# coding: latin-1\né'), 'job', 'command')).toContain('é');
  });
});
