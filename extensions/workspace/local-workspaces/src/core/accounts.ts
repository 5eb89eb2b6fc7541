import type { RemoteSettings } from '@das/contracts/file-protocol';

type Accounts = RemoteSettings['accounts'];

/** The submitter, as the C library describes it. */
export interface User {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
  readonly shell: string;
}

/** Returns the lines of root and the submitter, without passwords and members. Makes up those that only a directory service has. */
export function selectAccounts({ passwd, group }: Accounts, { name, uid, gid, home, shell }: User): Accounts {
  const users = `${passwd}\n${name}:x:${uid}:${gid}::${home}:${shell}`;
  return {
    passwd: selectLines(users, uid, (fields) => [fields[0], 'x', ...fields.slice(2)]),
    group: selectLines(`${group}\n${name}:x:${gid}:`, gid, (fields) => [fields[0], 'x', fields[2], '']),
  };
}

function selectLines(text: string, own: number, clean: (fields: string[]) => unknown[]): string {
  const lines = text.split('\n').map((line) => line.split(':'));
  return [...new Set([0, own])]
    .map((id) => lines.find((fields) => fields[2] === `${id}`))
    .map((fields) => (fields === undefined ? '' : `${clean(fields).join(':')}\n`))
    .join('');
}
