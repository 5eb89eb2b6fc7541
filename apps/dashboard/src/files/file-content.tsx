import type { OutputFile } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { client, toSessionUrl } from '../api.js';
import { Failed, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { decodeStart, findPictureKind, formatPath, nameWriter } from './file-kind.js';
import styles from './files.module.css';

/*
 * Scripts choose the content of their files, so it must never become a document in the origin of the page. Pictures appear only in `<img>`,
 * which runs no scripts, and all other files only as text. Files are requested by their digest: the node need not search the list of the
 * job, and no address contains a name that a script chose.
 */
const objectRoute = 'GET /v1/objects/{sha256}';
const packRoute = 'GET /v1/objects/{object}/{sha256}';

function toFileUrl({ sha256, bytes, pack }: OutputFile): string {
  if (bytes === 0) return 'data:,';
  return pack ? toSessionUrl(packRoute, { sha256, bytes, ...pack }) : toSessionUrl(objectRoute, { sha256 });
}

const openFile = ({ sha256, bytes, pack }: OutputFile, headers = {}): Promise<Response> =>
  pack ? client.open(packRoute, { sha256, bytes, ...pack }) : client.open(objectRoute, { sha256 }, { headers });

/** Size of the start of a text file that the page shows (bytes). */
const textBytesMax = 64 * 1024;

interface Props {
  readonly file: OutputFile;
}

/** A link that saves a file under the last part of its path. */
export const DownloadLink = ({ file }: Props) => (
  <a
    className={`${ui.button} ${ui.small}`}
    href={toFileUrl(file)}
    download={file.path.split('/').at(-1)}
    aria-label={`Download ${formatPath(file.path)} of ${nameWriter(file)}`}
  >
    Download
  </a>
);

/**
 * Returns an SVG as a `data:` address. Browsers draw an SVG only if it has its type, which the node never sends. A `blob:` address would
 * have the origin of the page, so "Open image in new tab" would run its scripts with the session of the user.
 */
async function readSvg(file: OutputFile): Promise<string> {
  const content = await (await openFile(file)).blob();
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(new Error('The file cannot be read.'));
    reader.readAsDataURL(new Blob([content], { type: 'image/svg+xml' }));
  });
}

/** A file as a picture. `alt` is empty if the name of the file is next to it. */
export function Picture({ file, alt }: Props & { readonly alt: string }) {
  const { sha256 } = file;
  const [isBroken, setBroken] = useState(false);
  const isSvg = findPictureKind(file) === 'svg';
  const svg = useQuery({
    queryKey: ['svg', sha256],
    queryFn: () => readSvg(file),
    enabled: isSvg,
    staleTime: Infinity,
    gcTime: 0,
  });
  if (isBroken || svg.isError) return <span>The picture cannot be shown</span>;
  const source = isSvg ? svg.data : toFileUrl(file);
  return source && <img src={source} alt={alt} loading="lazy" decoding="async" onError={() => setBroken(true)} />;
}

/** The start of a file as text. Only this start is loaded. */
export function TextStart({ file }: Props) {
  const { sha256, bytes } = file;
  const { data, error, refetch } = useQuery({
    queryKey: ['text', sha256],
    queryFn: async () => {
      const response = await openFile(file, { Range: `bytes=0-${textBytesMax - 1}` });
      return { text: decodeStart(new Uint8Array(await response.arrayBuffer()).subarray(0, textBytesMax)) };
    },
    enabled: bytes > 0,
    staleTime: Infinity,
  });
  if (bytes === 0) return <p className={ui.message}>The file is empty.</p>;
  if (data === undefined) return error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />;
  if (data.text === undefined) return <p className={ui.message}>The file is not text. Download it to open it.</p>;
  return (
    <>
      <pre className={styles.text} tabIndex={0}>
        {data.text}
      </pre>
      {bytes > textBytesMax && (
        <p className={ui.message}>These are the first {formatBytes(textBytesMax)}. The download contains the rest.</p>
      )}
    </>
  );
}
