import styles from './submit.module.css';

/** The flag of `das run` that has the same effect as a field. The hints of the cluster name flags, so each field shows its own. */
export const Flag = ({ name }: { readonly name: string }) => <code className={styles.flag}> --{name}</code>;
