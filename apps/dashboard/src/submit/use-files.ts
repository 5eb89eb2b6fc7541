import { type DragEvent, useState } from 'react';
import { type Draft, findKind, isScript } from './draft.js';

/** Maximum size of a script (bytes). */
const scriptBytesMax = 512 * 1024;

/** The files of the input, and the included files. A script among the opened or dropped files replaces the text of the editor. */
export function useFiles(change: (changes: Partial<Draft>) => void) {
  const [files, setFiles] = useState<readonly File[]>([]);
  const [included, setIncluded] = useState<readonly File[]>([]);
  const [notice, setNotice] = useState('');
  const take = async (taken: readonly File[]): Promise<void> => {
    const [script, ...more] = taken.filter(({ name }) => isScript(name));
    const data = taken.filter(({ name }) => !isScript(name));
    const isTooLarge = script !== undefined && script.size > scriptBytesMax;
    if (script !== undefined && !isTooLarge)
      change({ kind: findKind(script.name), filename: script.name, text: await script.text() });
    if (data.length > 0) {
      setFiles(data);
      change({ input: 'files' });
    }
    if (isTooLarge) setNotice(`${script.name} is larger than 512 kB.`);
    else setNotice(more.length === 0 ? '' : 'Only the first script was opened. das run FOLDER sends several files.');
  };
  const drop = (event: DragEvent): void => {
    if (event.dataTransfer.files.length === 0) return;
    // Prevents the editor from inserting the text of the dropped files.
    event.preventDefault();
    event.stopPropagation();
    void take([...event.dataTransfer.files]);
  };
  return { files, setFiles, included, setIncluded, notice, take, drop };
}
