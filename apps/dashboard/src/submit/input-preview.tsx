import type { OptionField } from '@das/contracts';
import { hashKey, queryOptions, useQuery } from '@tanstack/react-query';
import { client, describeError } from '../api.js';
import { endSentence } from '../format.js';
import { DataTable } from '../ui/data-table.js';
import { toTable } from '../result-table.js';
import { useSettled } from '../ui/settled.js';
import ui from '../ui/ui.module.css';
import { type Draft, type InputKind, toSpec } from './draft.js';
import { identifyFiles } from './draft-changes.js';
import { toInputFormat } from './input-format.js';
import styles from './submit.module.css';

/** Size of the beginning of a text that is sent (bytes). It holds more than the first items, so the node never sees where it is cut. */
const headBytes = 4 * 2 ** 20;
/** The node chooses the format from this many characters, so later changes of typed lines need no new preview. */
const keyChars = 64 * 1024;
/** Time after the last key press before the input is read (ms). */
const typingMs = 400;

/** Returns whether the node divides the input of a form into items. */
export const hasText = ({ lines, files, isEachFile }: Draft, input: InputKind): boolean =>
  input === 'lines' ? lines !== '' : input === 'files' && !isEachFile && files.length > 0;

/** Returns the beginning of an input. A workbook cannot be cut, because its directory is at its end. */
async function takeHead(files: readonly File[]): Promise<File[]> {
  const taken: File[] = [];
  let bytes = 0;
  for (const file of files) {
    const isZip = (await file.slice(0, 2).text()) === 'PK';
    taken.push(isZip ? file : new File([file.slice(0, headBytes)], file.name));
    if ((bytes += file.size) >= headBytes) break;
  }
  return taken;
}

/** Returns the query for the first items of a form that {@link hasText}. */
export function toPreviewQuery(draft: Draft, fields: readonly OptionField[]) {
  const { code, command } = toSpec(draft, fields);
  const spec = {
    input: toInputFormat(draft.format),
    ...(command !== undefined && draft.text.trim() && { code, command }),
  };
  const lines = draft.input === 'lines' ? draft.lines.slice(0, headBytes) : undefined;
  return queryOptions({
    queryKey: ['preview', spec, lines?.slice(0, keyChars) ?? identifyFiles(draft.files)],
    queryFn: async () => {
      const upload = new FormData();
      upload.append('spec', JSON.stringify(spec));
      const files = lines === undefined ? await takeHead(draft.files) : [new File([lines], 'items.txt')];
      for (const file of files) upload.append('input', file, file.name);
      return client.call('POST /v1/inputs/preview', {}, { upload });
    },
    retry: false,
    staleTime: Infinity,
    gcTime: 10_000,
  });
}

interface Props {
  readonly draft: Draft;
  readonly fields: readonly OptionField[];
}

/** Shows the first items as the job will get them, or the reason why the input would be refused. */
export function InputPreview({ draft, fields }: Props) {
  const query = toPreviewQuery(draft, fields);
  const key = hashKey(query.queryKey);
  const { data, error } = useQuery({ ...query, enabled: useSettled(key, typingMs) === key });
  if (error !== null) return <p className={ui.failed}>{describeError(error)}</p>;
  if (data === undefined) return null;
  if (data.items.length === 0) return <p className={ui.failed}>The input has no items.</p>;
  const { columns, rows } = toTable(data.items) ?? {
    columns: ['Item'],
    rows: data.items.map((item) => ({ cells: [item] })),
  };
  return (
    <div className={styles.preview}>
      <p>{endSentence(`The job gets the ${data.input}`)}</p>
      <DataTable label="First items" columns={columns}>
        {rows.map((row, at) => (
          <tr key={at}>
            {('cells' in row ? row.cells : [row.error]).map((cell, column) => (
              <td key={column}>{cell.slice(0, 200)}</td>
            ))}
          </tr>
        ))}
      </DataTable>
    </div>
  );
}
