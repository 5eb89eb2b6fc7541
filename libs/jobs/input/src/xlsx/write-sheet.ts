import { Zip, ZipDeflate, strToU8 } from 'fflate';
import { getJsonType } from '../core/json-text.js';
import { escapeCell, formatColumn, sheetLimits } from '../core/sheet-cells.js';
import { type TableFormat, TableError, toCellText } from '../table-format.js';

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
    `<styleSheet ${main}><fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>` +
    '<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>' +
    '<borders count="1"><border/></borders><cellStyleXfs count="1"><xf/></cellStyleXfs><cellXfs count="3"><xf xfId="0"/>' +
    '<xf numFmtId="49" xfId="0" applyNumberFormat="1"/><xf numFmtId="1" xfId="0" applyNumberFormat="1"/></cellXfs>' +
    '<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>',
};

/** The library writes no larger file into an archive (bytes). */
const sheetBytesMax = 2 ** 32 - 1;

/** The format `.xlsx`. A text is never a formula or a number, so `=1+1` and `007` stay unchanged. */
export const sheetFormat: TableFormat<undefined> = {
  groupChars: 64 * 1024,
  classify(json) {
    if (json.length <= sheetLimits.cellChars || toCellText(json).length <= sheetLimits.cellChars) return;
    throw new TableError(`${json.slice(0, 50)}… is longer than a cell, which has ${sheetLimits.cellChars} characters`);
  },
  open(columns, { rowCount }) {
    if (rowCount >= sheetLimits.rows)
      throw new TableError(`it has ${rowCount} rows, but a sheet has ${sheetLimits.rows - 1} below its header`);
    const letters = columns.map((_, at) => formatColumn(at));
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
      `<row r="${++line}">${cells.map((json, at) => formatCell(json, `${letters[at]}${line}`)).join('')}</row>`;
    const append = (xml: string, isLast = false): void => {
      const piece = Buffer.from(xml);
      if ((bytes += piece.length) > sheetBytesMax) throw new TableError('its sheet is larger than 4 GiB');
      sheet.push(piece, isLast);
    };
    append(`${declaration}<worksheet ${main}><sheetData>${formatRow(columns.map(({ name }) => JSON.stringify(name)))}`);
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
  },
};

function addFile(zip: Zip, path: string): ZipDeflate {
  const file = new ZipDeflate(path, { level: 3 });
  // A fixed local time gives the same bytes on every node.
  file.mtime = '2000-01-01T12:00:00';
  zip.add(file);
  return file;
}

function formatCell(json: string, reference: string): string {
  const type = getJsonType(json);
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
