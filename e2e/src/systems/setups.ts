// Lines of bash with which bob changes a new virtual machine.

/** Gives a host Node.js, which saves its upload. */
export const addNodeJs = 'sudo ln -s /opt/test/bin/node /usr/local/bin';

/** Gives bob what `npm install --global` and `das doctor --install` would. */
export const addDas = `
  sudo ln -s /opt/test/bin/* /usr/local/bin
  mkdir -p .local/share/das
  ln -s /opt/test/programs .local/share/das
  sync`;

/** The default of systemd itself, which Debian changes. Without the delay, the services of a user end with the last logout. */
export const killAtLogout = `
  printf 'KillUserProcesses=yes\\nUserStopDelaySec=0\\n' | sudo tee -a /etc/systemd/logind.conf
  sudo systemctl restart systemd-logind`;

/** Exports a copy of the homes, with the defaults such as root_squash. A new server has no client to wait for. */
export const serveHomes = `
  sudo cp -a /home /srv/homes
  echo '/srv/homes *(rw,no_subtree_check)' | sudo tee /etc/exports
  printf '[nfsd]\\ngrace-time=10\\n' | sudo tee /etc/nfs.conf
  sudo systemctl start nfs-server`;

/** Later logins have their home on this server of {@link serveHomes}. */
export const mountHomes = (server: string): string => `sudo mount -t nfs4 ${server}:/srv/homes /home`;
