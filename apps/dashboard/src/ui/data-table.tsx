import type { ReactNode } from 'react';
import ui from './ui.module.css';
import styles from './data-table.module.css';

interface Props {
  /** Describes the table for screen readers. */
  readonly label: string;
  readonly columns: readonly string[];
  /** The rows. */
  readonly children: ReactNode;
}

/** A table that scrolls within its panel, also with the keyboard. */
export function DataTable({ label, columns, children }: Props) {
  return (
    <div className={styles.scroll} tabIndex={0} role="region" aria-label={label}>
      <table className={styles.table}>
        <thead>
          <tr>
            {columns.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** Names the difference between the numbers for people and those for programs. */
export const NumberingNote = ({ className = ui.quiet }: { readonly className?: string | undefined }) => (
  <p className={className}>
    This page counts items from 1. In JSON, <code>item</code> counts from 0, like an index.
  </p>
);
