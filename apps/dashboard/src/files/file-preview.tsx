import type { OutputFile } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { useState } from 'react';
import { Dialog } from '../ui/dialog.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { DownloadLink, Picture, TextStart } from './file-content.js';
import { canShowPicture, findPictureKind, formatPath, nameWriter } from './file-kind.js';
import styles from './files.module.css';

interface Props {
  readonly files: readonly OutputFile[];
  /** Position of the file that is shown first. */
  readonly first: number;
  readonly onClose: () => void;
}

/** A dialog that shows one of the files. Its buttons go through the others in a circle. */
export function FilePreview({ files, first, onClose }: Props) {
  const [at, setAt] = useState(first);
  const file = files[at];
  if (file === undefined) return null;
  const move = (step: number): void => setAt((at + step + files.length) % files.length);
  return (
    <Dialog label="Preview of a file" className={styles.preview} onClose={onClose}>
      <div className={ui.panelHead}>
        <h2>{formatPath(file.path)}</h2>
        <p>
          {nameWriter(file)}, {formatBytes(file.bytes)}
        </p>
        <div className={`${ui.end} ${ui.actions}`}>
          <Button small disabled={files.length === 1} onClick={() => move(-1)}>
            Previous
          </Button>
          <Button small disabled={files.length === 1} onClick={() => move(1)}>
            Next
          </Button>
          <DownloadLink file={file} />
          <Button small onClick={onClose}>
            Close
          </Button>
        </div>
      </div>
      <Content key={at} file={file} />
    </Dialog>
  );
}

function Content({ file }: { readonly file: OutputFile }) {
  if (findPictureKind(file) === undefined) return <TextStart file={file} />;
  if (!canShowPicture(file, 'preview'))
    return <p className={ui.message}>The picture is too large for a preview. Download it to open it.</p>;
  return (
    <div className={styles.picture}>
      <Picture file={file} alt={formatPath(file.path)} />
    </div>
  );
}
