import type { OutputFile } from '@das/contracts';

/** Maximum size of a picture that the list shows without a click (bytes). A page of the list loads all of its visible pictures. */
const thumbnailBytesMax = { raster: 4 * 2 ** 20, svg: 256 * 2 ** 10 };
/** Maximum size of a picture that the page shows at all (bytes). An SVG is drawn by the thread of the page, so its limit is lower. */
const pictureBytesMax = { raster: 64 * 2 ** 20, svg: 8 * 2 ** 20 };

type NamedFile = Pick<OutputFile, 'path' | 'bytes'>;

/** Returns the kind of picture that the name of a file promises, or undefined for other files. */
export function findPictureKind({ path }: NamedFile): 'raster' | 'svg' | undefined {
  if (/\.svg$/i.test(path)) return 'svg';
  return /\.(?:a?png|jpe?g|gif|webp|avif|bmp|ico)$/i.test(path) ? 'raster' : undefined;
}

/** Returns whether a file is a picture that is small enough for the list or for the preview. */
export function canShowPicture(file: NamedFile, place: 'list' | 'preview'): boolean {
  const kind = findPictureKind(file);
  return kind !== undefined && file.bytes <= (place === 'list' ? thumbnailBytesMax : pictureBytesMax)[kind];
}

/** Makes control characters in a path visible. Otherwise a script could reverse the text, so that `gnp.exe` looks like `exe.png`. */
export const formatPath = (path: string): string =>
  path.replaceAll(
    /[\p{Cc}\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** Returns who wrote a file: `item 7` or `gather`. */
export const nameWriter = ({ item, step = '' }: OutputFile): string => (item === undefined ? step : `item ${item + 1}`);

/** Returns the start of a file as text, or undefined if it is binary. A character that is cut at the end is omitted. */
export function decodeStart(bytes: Uint8Array): string | undefined {
  return bytes.includes(0) ? undefined : new TextDecoder().decode(bytes, { stream: true });
}
