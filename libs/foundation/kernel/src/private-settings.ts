/*
 * Decides which settings in /etc a sandbox or a remote worker lacks although every user of the machine may read them. Programs of the distribution
 * need their settings, so a list of permitted names would always be incomplete.
 */

/** Entries of /etc that identify the users, the machine or its network. A backup such as `passwd-` counts as its original. */
const identifying = `passwd group shadow gshadow subuid subgid aliases mail mailname sudoers security pam.d polkit-1 ssh krb5 ldap openldap
  sssd nslcd.conf cron crontab anacrontab hostname machine-id machine-info hosts resolv.conf resolvconf network networks netplan
  NetworkManager dhcp iptables nftables.conf ufw firewalld fstab mtab crypttab exports samba cloud`;
/** Entries of /etc with the settings of services and package managers. They often contain credentials, and scripts do not need them. */
const services = `das systemd init.d default sysconfig environment profile.d apt yum dnf pip.conf npmrc docker containers containerd
  kubernetes rancher nats postgresql mysql redis nginx apache2 httpd letsencrypt openvpn wireguard ppp munge slurm ansible puppet salt
  serf consul etcd vault mosquitto opt skel`;
const hiddenNames = `${identifying} ${services}`.split(/\s+/);

const secretName = /secret|passw|token|credential|private|^\.(env|git|netrc)|\.(env|key|keytab|p12|pfx)$/i;
const secretKey = String.raw`[\w./:-]*(password|passwd|secret|token|(api|access|secret|gossip)[_-]?key|authorization)`;
const secretTexts = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----/,
  // The following patterns skip comments, because distributions describe these settings there.
  new RegExp(String.raw`^[ \t]*((export|-)[ \t]+|Environment=)?["']?${secretKey}["']?[ \t]*[=:][ \t]*\S`, 'im'),
  // JSON can have all its keys in one line.
  new RegExp(String.raw`[{,][ \t]*"${secretKey}"[ \t]*:[ \t]*"[^"]`, 'i'),
  /^[^#;\n]{0,300}(:\/\/[^/\s:@]+:[^/\s@]+@|authorization: )/im,
];

/** Returns whether an entry directly in /etc is hidden with all its content. `cron` also covers `cron.d`, and `nats` covers `nats-server.conf`. */
export const isHiddenEntry = (name: string): boolean =>
  hiddenNames.some((hidden) => name.startsWith(hidden) && /^([.-]|$)/.test(name.slice(hidden.length)));

/** Returns whether the name of a file or folder suggests a secret. */
export const isSecretName = (name: string): boolean => secretName.test(name);

/** Returns whether the text of a file contains a private key, or sets a password or a token. */
const containsSecret = (text: string): boolean => secretTexts.some((pattern) => pattern.test(text));

/** Larger files are data, not settings, so they are not searched for secrets (bytes). */
const searchedBytesMax = 128 * 1024;
/** The original versions of these files have lines that look like passwords. The C library and Node.js need them. */
const unsearched = new Set(['nsswitch.conf', 'openssl.cnf']);

/** Returns whether a file in /etc is hidden because of its content. */
export const isSecretSetting = (name: string, bytes: number, readText: () => string): boolean =>
  bytes <= searchedBytesMax && !unsearched.has(name) && containsSecret(readText());

/** Returns whether a text contains a token of a user, an invitation, or one of `known`. The cluster's own token has no fixed form. */
export const containsToken = (text: string, known: readonly (string | undefined)[]): boolean =>
  /das_[a-z2-7]{10}_[\w-]{43}/.test(text) || known.some((token) => token && text.includes(token));

/** The first bytes of a backup with the keys of a cluster, as Latin-1: an empty member of gzip with a comment (RFC 1952). */
export const secretBackupMark = `\x1f\x8b\x08\x10\0\0\0\0\0\x03keys of a DAS Node cluster\0\x03${'\0'.repeat(9)}`;
