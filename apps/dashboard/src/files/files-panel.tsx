import { type JobView, type OutputFile, getMode } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { client, toSessionUrl } from '../api.js';
import { formatNumber } from '../format.js';
import { hasEnded } from '../live/use-job.js';
import { replaceQuery, useRoute } from '../route.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import { useSettled } from '../ui/settled.js';
import ui from '../ui/ui.module.css';
import { DownloadLink, Picture } from './file-content.js';
import { canShowPicture, findPictureKind, formatPath, nameWriter } from './file-kind.js';
import { FilePreview } from './file-preview.js';
import styles from './files.module.css';

/** Number of files on one page of the list. The tab keeps only one page, so the number of files of the job does not matter. */
const pageFiles = 60;
const pollMs = 5_000;
const typingMs = 300;

/** The files that the script of a job wrote. The filters are part of the address. */
export function FilesPanel({ job }: { readonly job: JobView }) {
  const { query } = useRoute();
  const search = useSettled(query.get('search') ?? '', typingMs);
  const item = useSettled(query.get('item') ?? '', typingMs);
  if (getMode(job) === 'workspace')
    return (
      <Panel title="Files">
        <p className={ui.message}>
          This is a workspace job, so no file is collected. The files are where the items wrote them.
        </p>
      </Panel>
    );
  if (job.outputFiles !== true)
    return (
      <Panel title="Files">
        <p className={ui.message}>
          This job keeps no files. To keep the files that a script writes, submit it with <code>--output-dir</code>.
        </p>
      </Panel>
    );
  const renderFilter = (name: string, label: string) => (
    <input
      className={ui.field}
      type={name === 'item' ? 'number' : 'search'}
      min={name === 'item' ? 0 : undefined}
      placeholder={label}
      aria-label={`Filter the files: ${label.toLowerCase()}`}
      value={query.get(name) ?? ''}
      onChange={({ target }) => replaceQuery({ [name]: target.value })}
    />
  );
  return (
    <Panel
      title="Files"
      note={job.state === 'succeeded' ? undefined : 'from completed items only'}
      actions={
        <div className={`${ui.end} ${styles.filters}`}>
          {renderFilter('search', 'Name')}
          {renderFilter('item', 'From item')}
          <a className={`${ui.button} ${ui.small}`} href={toSessionUrl('GET /v1/jobs/{id}/files.tar', { job: job.id })}>
            Download all
          </a>
        </div>
      }
    >
      <Pages key={`${item} ${search}`} job={job} search={search} item={item} />
    </Panel>
  );
}

interface PagesProps {
  readonly job: JobView;
  readonly search: string;
  readonly item: string;
}

function Pages({ job, search, item }: PagesProps) {
  // The pages before the current one: where each of them ends, and how many files it has.
  const [passed, setPassed] = useState<ReadonlyArray<{ readonly next: string; readonly count: number }>>([]);
  const filters = { search: search || undefined, fromItem: item === '' ? undefined : Number(item) };
  const request = { job: job.id, limit: pageFiles, after: passed.at(-1)?.next, ...filters };
  const { data, error, refetch, isPlaceholderData } = useQuery({
    queryKey: ['files', request, hasEnded(job)],
    queryFn: () => client.call('GET /v1/jobs/{id}/files', request),
    placeholderData: keepPreviousData,
    refetchInterval: hasEnded(job) ? false : pollMs,
    gcTime: 0,
  });
  if (data === undefined) return error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />;
  const { files, next } = data;
  const before = passed.reduce((sum, { count }) => sum + count, 0);
  const isFiltered = search !== '' || item !== '';
  const range = `Files ${formatNumber(before + 1)} to ${formatNumber(before + files.length)}`;
  const none = isFiltered ? 'No file matches' : `The job has written no files${hasEnded(job) ? '' : ' yet'}`;
  const rest = search === '' ? '; more follow.' : '; the next page continues the search.';
  return (
    <>
      <div className={styles.pages}>
        <p role="status">
          {isPlaceholderData ? 'Loading' : `${files.length === 0 ? none : range}${next === undefined ? '.' : rest}`}
        </p>
        {(passed.length > 0 || next !== undefined) && (
          <>
            <Button small disabled={passed.length === 0} onClick={() => setPassed(passed.slice(0, -1))}>
              Previous page
            </Button>
            <Button
              small
              disabled={next === undefined}
              onClick={() => next && !isPlaceholderData && setPassed([...passed, { next, count: files.length }])}
            >
              Next page
            </Button>
          </>
        )}
      </div>
      {files.length > 0 && <Cards files={files} />}
    </>
  );
}

function Cards({ files }: { readonly files: readonly OutputFile[] }) {
  // The preview keeps its own list, because the files of a running job move when an earlier item completes.
  const [opened, setOpened] = useState<{ readonly files: readonly OutputFile[]; readonly first: number }>();
  const hasPictures = files.some((file) => findPictureKind(file) !== undefined);
  return (
    <>
      <ul className={styles.cards}>
        {files.map((file, first) => (
          <li key={`${nameWriter(file)} ${file.path} ${file.sha256}`}>
            <button type="button" title={formatPath(file.path)} onClick={() => setOpened({ files, first })}>
              {hasPictures && (
                <span className={styles.thumbnail} aria-hidden="true">
                  {canShowPicture(file, 'list') ? <Picture file={file} alt="" /> : 'Open the preview'}
                </span>
              )}
              <b>{formatPath(file.path)}</b>
            </button>
            <p>
              {nameWriter(file)}, {formatBytes(file.bytes)}
            </p>
            <DownloadLink file={file} />
          </li>
        ))}
      </ul>
      {opened !== undefined && <FilePreview {...opened} onClose={() => setOpened(undefined)} />}
    </>
  );
}
