/** Special codes and limits of the LZW compression. The codes 0 to 255 stand for single bytes. */
export const lzw = { clear: 256, end: 257, firstWidth: 9, lastWidth: 12, codesMax: 4095 } as const;
