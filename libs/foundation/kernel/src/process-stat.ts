/** The numbers of the fields in proc_pid_stat(5). */
const fieldNumbers = {
  state: 3,
  group: 5,
  session: 6,
  foregroundGroup: 8,
  nice: 19,
  startTime: 22,
  priority: 40,
  policy: 41,
};

type ProcessStat = Record<keyof typeof fieldNumbers, string>;

/** Parses the text of /proc/PID/stat. A missing field is empty. */
export function parseProcessStat(text: string): ProcessStat {
  // The name of the program precedes the state, and can contain spaces and brackets.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const entries = Object.entries(fieldNumbers).map(([name, number]) => [
    name,
    fields[number - fieldNumbers.state] ?? '',
  ]);
  return Object.fromEntries(entries) as ProcessStat;
}
