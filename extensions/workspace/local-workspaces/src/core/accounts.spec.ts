import { selectAccounts } from './accounts.js';

const ann = { name: 'ann', uid: 1000, gid: 100, home: '/home/ann', shell: '/bin/sh' };

it('keeps only root and the submitter, without passwords and members', () => {
  const passwd = 'root:hash:0:0::/root:/bin/sh\nbob:x:1001:1000::/b:\nann:x:1000:100:Ann:/a:/bin/zsh\n';
  expect(selectAccounts({ passwd, group: 'root:x:0:\nsudo:x:27:ann\nusers:hash:100:bob\n' }, ann)).toEqual({
    passwd: 'root:x:0:0::/root:/bin/sh\nann:x:1000:100:Ann:/a:/bin/zsh\n',
    group: 'root:x:0:\nusers:x:100:\n',
  });
});

it('makes up the lines of a user from a directory service', () =>
  expect(selectAccounts({ passwd: '', group: '' }, ann)).toEqual({
    passwd: 'ann:x:1000:100::/home/ann:/bin/sh\n',
    group: 'ann:x:100:\n',
  }));
