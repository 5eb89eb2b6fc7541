import type { ReactNode } from 'react';
import { Dialog } from './dialog.js';
import { Button } from './panel.js';
import ui from './ui.module.css';

interface Props {
  /** The question, without its question mark. */
  readonly title: string;
  /** The names of the two buttons. */
  readonly no: string;
  readonly yes: string;
  readonly isBusy?: boolean;
  readonly onNo: () => void;
  readonly onYes: () => void;
  readonly children: ReactNode;
}

/** Asks before an action that cannot be undone. The harmless answer has the focus. */
export function Question({ title, no, yes, isBusy = false, onNo, onYes, children }: Props) {
  return (
    <Dialog label={title} onClose={onNo}>
      <div className={ui.question}>
        <h2>{title}?</h2>
        {children}
        <div className={ui.actions}>
          <Button onClick={onNo} autoFocus>
            {no}
          </Button>
          <Button strong disabled={isBusy} onClick={onYes}>
            {yes}
          </Button>
        </div>
      </div>
    </Dialog>
  );
}
