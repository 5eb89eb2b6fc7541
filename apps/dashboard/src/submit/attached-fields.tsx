import { formatBytes } from '@das/kernel';
import { useRef } from 'react';
import { formatCount } from '../format.js';
import { Button } from '../ui/panel.js';
import { type Attached, getFilePath, listRoots } from './attached-files.js';
import type { Draft, InputKind } from './draft.js';
import styles from './submit.module.css';

export interface AttachedProps {
  readonly draft: Draft;
  readonly input: InputKind;
  readonly attached: Attached;
  readonly setAttached: (attached: Attached) => void;
}

/** Selects the files for all items. With `--file-columns`, also selects the files that the table names. */
export function AttachedFields({ draft, input, attached, setAttached }: AttachedProps) {
  const isTable = input === 'lines' || (input === 'files' && !draft.isEachFile);
  const replaces = draft.original?.code.bundle === undefined ? '' : ' They replace the files of the old job.';
  return (
    <>
      {isTable && 'fileColumns' in draft.options && (
        <FilePicker
          title="Files that the table names"
          help="A column must contain the name of a file, or its path from the name of the added folder."
          files={attached.named}
          onChange={(named) => setAttached({ ...attached, named })}
        />
      )}
      <FilePicker
        title="Included files"
        help={`All items can read these files in their working directory.${replaces}`}
        files={attached.included}
        onChange={(included) => setAttached({ ...attached, included })}
      />
    </>
  );
}

/** Maximum number of selected files and folders that the form names. */
const namedMax = 5;

interface PickerProps {
  readonly title: string;
  readonly help: string;
  readonly files: readonly File[];
  readonly onChange: (files: readonly File[]) => void;
}

function FilePicker({ title, help, files, onChange }: PickerProps) {
  const input = useRef<HTMLInputElement>(null);
  const open = (isFolder: boolean): void => {
    input.current?.toggleAttribute('webkitdirectory', isFolder);
    input.current?.click();
  };
  const add = (field: HTMLInputElement): void => {
    onChange([...new Map([...files, ...(field.files ?? [])].map((file) => [getFilePath(file), file])).values()]);
    // Otherwise the browser reports no change if the user selects the same file again.
    field.value = '';
  };
  const roots = listRoots(files);
  const names = `${roots.slice(0, namedMax).join(', ')}${roots.length > namedMax ? ', …' : ''}`;
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  return (
    <fieldset>
      <legend>{title}</legend>
      <div className={styles.range}>
        <Button small onClick={() => open(false)}>
          Add files
        </Button>
        <Button small onClick={() => open(true)}>
          Add a folder
        </Button>
        {files.length > 0 && (
          <Button small onClick={() => onChange([])}>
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
      <p>{help}</p>
    </fieldset>
  );
}
