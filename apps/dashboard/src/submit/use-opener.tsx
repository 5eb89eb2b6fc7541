import { type DragEvent, useState } from 'react';
import { ReplaceQuestion } from './clone.js';
import { type Draft, findKind, isScript } from './draft.js';
import { type Example, toDraft } from './examples.js';
import { changeDraft, updateDraft } from './use-draft.js';

/** Maximum size of a script (bytes). */
const scriptBytesMax = 512 * 1024;

/**
 * Opens examples and files. A script among the opened or dropped files replaces the text of the editor, and the other files become the
 * input. `question` asks before something replaces what the user has typed.
 */
export function useOpener({ edited }: Draft) {
  const [notice, setNotice] = useState('');
  const [waiting, setWaiting] = useState<{ readonly what: string; readonly open: () => void }>();
  const offer = (what: string, losesWork: boolean, open: () => void): void =>
    losesWork ? setWaiting({ what, open }) : open();
  const openExample = (example: Example): void =>
    offer(`the example ${example.name}`, edited.length > 0, () => void updateDraft(() => toDraft(example)));
  const openScript = (filename: string, text: string): void => {
    const script = { kind: findKind(filename), filename, text: text.replaceAll(/\r\n?/g, '\n') };
    // The text of a file is not lost if another one replaces it.
    const open = (draft: Draft): Draft => ({
      ...draft,
      ...script,
      edited: draft.edited.filter((field) => field !== 'text'),
    });
    offer(filename, edited.includes('text'), () => void updateDraft(open));
  };
  const openFiles = async (taken: readonly File[]): Promise<void> => {
    const [script, ...more] = taken.filter(({ name }) => isScript(name));
    const files = taken.filter(({ name }) => !isScript(name));
    const isTooLarge = script !== undefined && script.size > scriptBytesMax;
    if (script !== undefined && !isTooLarge) openScript(script.name, await script.text());
    if (files.length > 0) changeDraft({ input: 'files', files });
    if (isTooLarge) setNotice(`${script.name} is larger than 512 kB.`);
    else setNotice(more.length === 0 ? '' : 'Only the first script was opened. das run FOLDER sends several files.');
  };
  const drop = (event: DragEvent): void => {
    if (event.dataTransfer.files.length === 0) return;
    // Prevents the editor from inserting the text of the dropped files.
    event.preventDefault();
    event.stopPropagation();
    void openFiles([...event.dataTransfer.files]);
  };
  const close = (): void => setWaiting(undefined);
  const question = waiting && (
    <ReplaceQuestion what={waiting.what} onNo={close} onYes={() => (waiting.open(), close())} />
  );
  return { notice, question, openExample, openFiles, drop };
}
