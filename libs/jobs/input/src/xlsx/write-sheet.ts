import { Zip, ZipDeflate, strToU8 } from 'fflate';
import { getJsonType } from '../core/json-text.js';
import { escapeCell, formatColumn, nameCellType, sheetLimits, toTypedCell } from '../core/sheet-cells.js';
import type { Column } from '../core/table.js';
import { type TableFormat, type TableWriter, type WriteOptions, TableError, toCellText } from '../table-format.js';

const declaration = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n';
const schemas = 'http://schemas.openxmlformats.org';
const main = `xmlns="${schemas}/spreadsheetml/2006/main"`;
const relationTypes = `${schemas}/officeDocument/2006/relationships`;
const mediaType = 'application/vnd.openxmlformats-officedocument.spreadsheetml';
const sheetPath = 'xl/worksheets/sheet1.xml';

const formatRelations = (...targets: [type: string, target: string][]): string =>
  `<Relationships xmlns="${schemas}/package/2006/relationships">${targets
    .map(([type, target], at) => `<Relationship Id="rId${at + 1}" Type="${relationTypes}/${type}" Target="${target}"/>`)
    .join('')}</Relationships>`;

/** Style 1 is the format "Text", so that a cell also stays text when the user edits it. Style 2 shows all digits of an integer. */
const fixedParts = {
  '[Content_Types].xml':
    `<Types xmlns="${schemas}/package/2006/content-types">` +
    '<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>' +
    `<Override PartName="/xl/workbook.xml" ContentType="${mediaType}.sheet.main+xml"/>` +
    `<Override PartName="/xl/styles.xml" ContentType="${mediaType}.styles+xml"/>` +
    `<Override PartName="/${sheetPath}" ContentType="${mediaType}.worksheet+xml"/></Types>`,
  '_rels/.rels': formatRelations(['officeDocument', 'xl/workbook.xml']),
  'xl/_rels/workbook.xml.rels': formatRelations(['worksheet', 'worksheets/sheet1.xml'], ['styles', 'styles.xml']),
  'xl/workbook.xml': `<workbook ${main} xmlns:r="${relationTypes}"><sheets><sheet name="Results" sheetId="1" r:id="rId1"/></sheets></workbook>`,
  'xl/styles.xml':
    `<styleSheet ${main}><numFmts count="2"><numFmt numFmtId="164" formatCode="yyyy-mm-dd"/>` +
    '<numFmt numFmtId="165" formatCode="yyyy-mm-dd hh:mm:ss"/></numFmts>' +
    `<fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>` +
    '<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>' +
    '<borders count="1"><border/></borders><cellStyleXfs count="1"><xf/></cellStyleXfs><cellXfs count="6"><xf xfId="0"/>' +
    [49, 1, 164, 165, 46].map((id) => `<xf numFmtId="${id}" xfId="0" applyNumberFormat="1"/>`).join('') +
    '</cellXfs><cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>',
};

/** The library writes no larger file into an archive (bytes). */
const sheetBytesMax = 2 ** 32 - 1;

const timeStyles = { date: 3, dateTime: 4, duration: 5 };

/** `item` is a cell of an item. */
type Kind = 'item' | 'result';

/** Returns the format `.xlsx`. A text is never a formula. It is a number or a date only if it was one in the input, so `007` stays text. */
export function createSheetFormat({ form }: WriteOptions): TableFormat<Kind> {
  const typesOf = Map.groupBy(form?.columnTypes ?? [], ([column]) => column);
  const listTypes = ({ name, kinds }: Column<Kind>): string[] =>
    (kinds.has('item') ? (typesOf.get(name) ?? []) : []).map(([, type = '']) => type);
  return {
    groupChars: 64 * 1024,
    classify(json, itemField) {
      if (json.length <= sheetLimits.cellChars || toCellText(json).length <= sheetLimits.cellChars)
        return itemField === undefined ? 'result' : 'item';
      throw new TableError(
        `${json.slice(0, 50)}… is longer than a cell, which has ${sheetLimits.cellChars} characters`,
      );
    },
    open(columns, { rowCount }) {
      if (rowCount >= sheetLimits.rows)
        throw new TableError(`it has ${rowCount} rows, but a sheet has ${sheetLimits.rows - 1} below its header`);
      return openFile(
        columns.map(({ name }) => name),
        columns.map(listTypes),
      );
    },
  };
}

/** Excel shows `###` for a date that is wider than its column. */
function formatWidths(types: readonly (readonly string[])[]): string {
  const widths = types.map((own, at) =>
    own.includes(nameCellType('date')) || own.includes(nameCellType('dateTime'))
      ? `<col min="${at + 1}" max="${at + 1}" width="20" customWidth="1"/>`
      : '',
  );
  return widths.some(Boolean) ? `<cols>${widths.join('')}</cols>` : '';
}

function openFile(names: readonly string[], types: readonly (readonly string[])[]): TableWriter {
  const letters = names.map((_, at) => formatColumn(at));
  const chunks: Uint8Array[] = [];
  const zip = new Zip((error, chunk) => {
    if (error) throw error;
    chunks.push(chunk);
  });
  for (const [path, xml] of Object.entries(fixedParts)) addFile(zip, path).push(strToU8(declaration + xml), true);
  const sheet = addFile(zip, sheetPath);
  let line = 0;
  let bytes = 0;
  const formatRow = (cells: readonly string[]): string =>
    `<row r="${++line}">${cells.map((json, at) => formatCell(json, `${letters[at]}${line}`, line === 1 ? [] : types[at])).join('')}</row>`;
  const append = (xml: string, isLast = false): void => {
    const piece = Buffer.from(xml);
    if ((bytes += piece.length) > sheetBytesMax) throw new TableError('its sheet is larger than 4 GiB');
    sheet.push(piece, isLast);
  };
  append(
    `${declaration}<worksheet ${main}>${formatWidths(types)}<sheetData>${formatRow(names.map((name) => JSON.stringify(name)))}`,
  );
  return {
    write(rows) {
      append(rows.map(formatRow).join(''));
      return Buffer.concat(chunks.splice(0));
    },
    finish() {
      append('</sheetData></worksheet>', true);
      zip.end();
      return Buffer.concat(chunks.splice(0));
    },
  };
}

function addFile(zip: Zip, path: string): ZipDeflate {
  const file = new ZipDeflate(path, { level: 3 });
  // A fixed local time gives the same bytes on every node.
  file.mtime = '2000-01-01T12:00:00';
  zip.add(file);
  return file;
}

function formatCell(json: string, reference: string, types: readonly string[] = []): string {
  const type = getJsonType(json);
  const typed = type === 'string' && types.length > 0 ? toTypedCell(toCellText(json)) : undefined;
  if (typed !== undefined && types.includes(nameCellType(typed.type)))
    return typed.type === 'number' || typed.type === 'boolean'
      ? formatCell(toCellText(json), reference)
      : `<c r="${reference}" s="${timeStyles[typed.type]}"><v>${typed.stored}</v></c>`;
  if (type === 'null') return '';
  if (type === 'boolean') return `<c r="${reference}" t="b"><v>${Number(json === 'true')}</v></c>`;
  if (type === 'number' && fitsCell(json))
    return `<c r="${reference}"${/^-?\d{12,}$/.test(json) ? ' s="2"' : ''}><v>${json}</v></c>`;
  return `<c r="${reference}" s="1" t="inlineStr"><is><t xml:space="preserve">${escapeCell(toCellText(json))}</t></is></c>`;
}

/** A spreadsheet keeps 15 digits of an integer, and a double of any other number. */
function fitsCell(json: string): boolean {
  if (/^-?\d+$/.test(json)) return json.replace('-', '').length <= 15;
  const digits = json.replaceAll(/e.*|\D/gi, '').replace(/^0+/, '').length;
  const size = Math.abs(Number(json));
  return digits === 0 || (digits <= 17 && size > 1e-307 && size < 1e308);
}
