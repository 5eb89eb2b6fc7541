import { formatBytes, removeDuplicates } from '@das/kernel';
import { useRef } from 'react';
import { formatCount } from '../format.js';
import { Button } from '../ui/panel.js';
import { getFilePath, listRoots, takeFiles } from './included-files.js';
import type { Draft } from './draft.js';
import { Flag } from './flag.js';
import styles from './submit.module.css';

interface Props {
  readonly draft: Draft;
  readonly change: (changes: Partial<Draft>) => void;
}

/** Maximum number of selected files and folders that the form names. */
const namedMax = 5;

/** Selects the files for all items. */
export function IncludedField({ draft, change }: Props) {
  const files = draft.included;
  const setIncluded = (included: readonly File[]): void => change({ included });
  const replaces = draft.original?.code.bundle === undefined ? '' : ' They replace the files of the old job.';
  const input = useRef<HTMLInputElement>(null);
  const open = (isFolder: boolean): void => {
    input.current?.toggleAttribute('webkitdirectory', isFolder);
    input.current?.click();
  };
  const add = (field: HTMLInputElement): void => {
    setIncluded(removeDuplicates([...files, ...takeFiles(field)], getFilePath));
  };
  const roots = listRoots(files);
  const names = `${roots.slice(0, namedMax).join(', ')}${roots.length > namedMax ? ', …' : ''}`;
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  return (
    <fieldset>
      <legend>
        Included files
        <Flag name="include" />
      </legend>
      <div className={styles.range}>
        <Button small onClick={() => open(false)}>
          Add files
        </Button>
        <Button small onClick={() => open(true)}>
          Add a folder
        </Button>
        {files.length > 0 && (
          <Button small onClick={() => setIncluded([])}>
            Remove all
          </Button>
        )}
        <input ref={input} type="file" multiple hidden onChange={({ target }) => add(target)} />
      </div>
      {files.length > 0 && (
        <p>
          {formatCount(files.length, 'file')}, {formatBytes(bytes)}: {names}
        </p>
      )}
      <p>All items can read these files in their working directory.{replaces}</p>
    </fieldset>
  );
}
