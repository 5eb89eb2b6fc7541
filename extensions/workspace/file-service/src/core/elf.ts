/* Guesses what the dynamic loader reads of a 64-bit ELF file (System V ABI, chapter 5). A wrong guess costs only time. */
import { fileExtentBytes } from '@das/contracts/file-protocol';

/** Returns up to `bytes` bytes at an offset of the file. */
export type ReadAt = (offset: number, bytes: number) => Uint8Array;

export interface ElfNeeds {
  /** The interpreter and the libraries. A name without a slash is searched. */
  readonly libraries: readonly string[];
  /** The folders of RUNPATH and RPATH. They can contain `$ORIGIN`. */
  readonly folders: readonly string[];
  /** The extents with the symbols, the relocations and the data, and the edges of the code. */
  readonly loadedExtents: readonly number[];
  /** The extents of all segments. */
  readonly allExtents: readonly number[];
}

interface Segment {
  readonly type: number;
  readonly flags: number;
  readonly offset: number;
  readonly address: number;
  readonly bytes: number;
}

const segmentTypes = { load: 1, dynamic: 2, interpreter: 3 };
const segmentFlags = { executable: 1, writable: 2 };
const tags = { needed: 1, strings: 5, rpath: 15, runpath: 29 };
/** Size of a program header (`Elf64_Phdr`). */
const segmentBytes = 56;
/** Size of an entry of the dynamic section (`Elf64_Dyn`). */
const tagBytes = 16;
/** A damaged file must not cause much work. */
const limits = { segments: 64, tags: 512, textBytes: 1_024, extents: 512 };
/** A segment with at most this number of extents travels as a whole. */
const smallExtents = 4;

const toView = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);
const readOffset = (view: DataView, at: number): number => Number(view.getBigUint64(at, true));

/** Returns undefined for other files. @throws RangeError if the file is damaged. */
export function readElfNeeds(read: ReadAt): ElfNeeds | undefined {
  const head = toView(read(0, 64));
  if (head.byteLength < 64 || head.getUint32(0) !== 0x7f_45_4c_46 || head.getUint16(4) !== 0x02_01) return undefined;
  const segments = readSegments(read, head);
  const loads = segments.filter(({ type }) => type === segmentTypes.load);
  const interpreter = segments.find(({ type }) => type === segmentTypes.interpreter);
  const dynamic = segments.find(({ type }) => type === segmentTypes.dynamic);
  const listTexts = dynamic === undefined ? () => [] : openDynamicTable(read, dynamic, loads);
  return {
    libraries: [...(interpreter ? [readText(read, interpreter.offset)] : []), ...listTexts(tags.needed)],
    folders: [...listTexts(tags.runpath), ...listTexts(tags.rpath)].flatMap((text) => text.split(':')),
    loadedExtents: limitExtents(loads.flatMap(listLoadedExtents)),
    allExtents: limitExtents(loads.flatMap(listExtents)),
  };
}

function readSegments(read: ReadAt, head: DataView): Segment[] {
  const count = Math.min(head.getUint16(56, true), limits.segments);
  const table = toView(read(readOffset(head, 32), count * segmentBytes));
  return Array.from({ length: count }, (_, index) => index * segmentBytes).map((at) => ({
    type: table.getUint32(at, true),
    flags: table.getUint32(at + 4, true),
    offset: readOffset(table, at + 8),
    address: readOffset(table, at + 16),
    bytes: readOffset(table, at + 32),
  }));
}

/** Returns a function that lists the texts of a tag. */
function openDynamicTable(read: ReadAt, dynamic: Segment, loads: readonly Segment[]): (tag: number) => string[] {
  const table = toView(read(dynamic.offset, Math.min(dynamic.bytes, limits.tags * tagBytes)));
  const listValues = (tag: number): number[] =>
    Array.from({ length: Math.floor(table.byteLength / tagBytes) }, (_, index) => index * tagBytes)
      .filter((at) => readOffset(table, at) === tag)
      .map((at) => readOffset(table, at + 8));
  const [strings = 0] = listValues(tags.strings);
  const { offset = 0, address = 0 } = loads.findLast((load) => load.address <= strings) ?? {};
  return (tag) => listValues(tag).map((at) => readText(read, strings - address + offset + at));
}

function readText(read: ReadAt, offset: number): string {
  const bytes = read(offset, limits.textBytes);
  return String.fromCodePoint(...bytes.subarray(0, Math.max(0, bytes.indexOf(0))));
}

function listExtents({ offset, bytes }: Segment): number[] {
  const first = Math.floor(offset / fileExtentBytes);
  const end = Math.ceil((offset + bytes) / fileExtentBytes);
  return Array.from({ length: Math.min(end - first, limits.extents) }, (_, index) => first + index);
}

/** The first segment has the symbols and the relocations, unless it also has the code. */
function listLoadedExtents(segment: Segment): number[] {
  const extents = listExtents(segment);
  const { offset, flags } = segment;
  const hasTables = offset === 0 && (flags & segmentFlags.executable) === 0;
  const isWhole = hasTables || (flags & segmentFlags.writable) !== 0 || extents.length <= smallExtents;
  return isWhole ? extents : [extents[0]!, extents.at(-1)!];
}

const limitExtents = (extents: readonly number[]): number[] =>
  [...new Set([0, ...extents])].filter(Number.isSafeInteger).slice(0, limits.extents);
