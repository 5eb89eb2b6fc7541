import { type ComponentProps, type ReactNode, useEffect, useId, useState } from 'react';
import { succeeds } from '@das/kernel';
import { RequestError } from '../api.js';
import styles from './ui.module.css';

interface ButtonProps extends ComponentProps<'button'> {
  readonly small?: boolean;
  /** Without a border, for actions that are less important. */
  readonly plain?: boolean;
  /** For the main action of a page or dialog. */
  readonly strong?: boolean;
}

/** A button. It submits the form around it only with `type="submit"`. */
export function Button({ small = false, plain = false, strong = false, className, ...others }: ButtonProps) {
  const classes = [styles.button, small && styles.small, plain && styles.plain, strong && styles.strong, className];
  return <button type="button" className={classes.filter(Boolean).join(' ')} {...others} />;
}

interface PanelProps {
  readonly title: string;
  /** A short text next to the title. */
  readonly note?: ReactNode;
  readonly actions?: ReactNode;
  readonly children?: ReactNode;
  readonly className?: string | undefined;
}

/** A section of a page with a title. */
export function Panel({ title, note, actions, children, className = '' }: PanelProps) {
  const id = useId();
  return (
    <section className={`${styles.panel} ${className}`} aria-labelledby={id}>
      <div className={styles.panelHead}>
        <h2 id={id}>{title}</h2>
        {note !== undefined && <p>{note}</p>}
        {actions}
      </div>
      {children}
    </section>
  );
}

/** Time after which a panel shows that it is loading (ms). For faster responses, the message would only flicker. */
const quietMs = 300;

/** Shows that data is loading. Appears after {@link quietMs}. */
export function Loading() {
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    const timer = window.setTimeout(() => setSlow(true), quietMs);
    return () => window.clearTimeout(timer);
  }, []);
  return <div className={styles.message}>{isSlow ? 'Loading' : '\u00a0'}</div>;
}

/** Shows why the data of a panel is missing. Other panels are not affected. */
export function Failed({ error, retry }: { readonly error: Error; readonly retry: () => void }) {
  const hint = error instanceof RequestError ? error.hint : undefined;
  return (
    <div className={styles.message} role="alert">
      <p>{error.message}</p>
      {hint !== undefined && <p>{hint}</p>}
      <Button small onClick={retry}>
        Try again
      </Button>
    </div>
  );
}

/** A command line that can be copied. */
export function CommandLine({ text }: { readonly text: string }) {
  return (
    <div className={styles.command}>
      <code>{text}</code>
      <CopyButton text={text} label="Copy" className={`${styles.button} ${styles.small}`} />
    </div>
  );
}

interface CopyProps {
  readonly text: string;
  readonly label: ReactNode;
  readonly className?: string;
}

/**
 * Copies a text to the clipboard. Browsers provide no clipboard to a page that was loaded over plain HTTP from another machine. The text is
 * then copied from a temporary field.
 */
export function CopyButton({ text, label, className }: CopyProps) {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = window.setTimeout(() => setCopied(false), 1_500);
    return () => window.clearTimeout(timer);
  }, [isCopied]);
  const copy = async (): Promise<void> => {
    const clipboard = navigator.clipboard as Clipboard | undefined;
    const isDone = clipboard !== undefined && (await succeeds(clipboard.writeText(text)));
    setCopied(isDone || copySelected(text));
  };
  return (
    <button type="button" className={className} onClick={() => void copy()} title="Copy">
      {isCopied ? 'Copied' : label}
    </button>
  );
}

function copySelected(text: string): boolean {
  const field = document.createElement('textarea');
  field.value = text;
  document.body.append(field);
  field.select();
  const isDone = document.execCommand('copy');
  field.remove();
  return isDone;
}
