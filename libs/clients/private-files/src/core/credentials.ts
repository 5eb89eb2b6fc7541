/* The one list and the one test for credentials. Remote execution and uploads to a sandbox share them (ADR 29). */
import { containsToken, isSecretSetting, secretBackupMark, getName } from '@das/kernel';
import { copyEnding, isEnvironmentName } from './environment-files.js';
import { parsePlaces } from './home-places.js';

/** A file up to this size is searched whole (bytes). */
export const searchedBytesMax = 128 * 1024;

/** The places in the home with keys, tokens, browsers, mail and keyrings, and the start files of shells. */
export const credentialPlaces =
  parsePlaces(`.ssh .gnupg .pki .aws .azure .oci .kube .docker .minikube .mc .s3cfg .boto .gsutil .terraform.d .pulumi .ansible .globus .kaggle
  .netrc .authinfo .git-credentials .pgpass .my.cnf .mylogin.cnf .pypirc .vault-token .Xauthority .ICEauthority .password-store
  .subversion/auth .m2/settings-security.xml .local/share/{keyrings,kwalletd,pki,fish,atuin,evolution,python_keyring,jupyter/runtime}
  .config/{kaggle,containers/auth.json,pypoetry/auth.toml,gcloud,gh,hub,glab-cli,github-copilot,rclone,doctl,op,sops,age,Bitwarden,keepassxc,syncthing,filezilla,Signal,Slack,discord}
  .config/{google-chrome,chromium,BraveSoftware,microsoft-edge,vivaldi,opera,mozilla,Code,evolution,fish} .var/app snap/{firefox,chromium}
  .cache/{mozilla,google-chrome,chromium,thunderbird} .mozilla .librewolf .thunderbird .mutt .muttrc .msmtprc .mbsyncrc Mail Maildir mbox
  .profile .bashrc .bash_{profile,login,logout,aliases} .zshrc .zshenv .zprofile .zlogin .cshrc .tcshrc .kshrc .viminfo .lesshst .ipython`);

/** Names without a dot, such as `Mail`, mean something else in a project. */
const hiddenPlaces = credentialPlaces
  .filter((place) => place.startsWith('.'))
  .map((place) => place.replaceAll('.', '\\.'));
const placeInPath = new RegExp(`(^|/)(${hiddenPlaces.join('|')})(/|$)`);

const secretName =
  /^(\.?(\w+[_-])?tokens?|\.?(git-)?credentials.*|\.(\w*[_-])?[zR]?history|[._]netrc|\.authinfo|\.pgpass|krb5cc_.*|x509up_.*)$|\.(tfstate(\.backup)?|kdbx|p12|pfx|keytab)$/;
const codeName = /\.([cm]?[jt]sx?(\.map)?|pyi?|pyc|rb|go|rs|java|[ch](pp)?|md|rst|html)$/;
const settingName = /^\.?[^.]*$|^\.env\.|\.(env|json|ya?ml|toml|ini|cfg|co?nf|config|properties|tfvars|xml)$/;
/** Conda and Conan save variables in such files, which a shell reads. */
const shellName = /\.((ba|c|z|fi)?sh|ps1)$/;
const packageFolder =
  /^\/(usr(?!\/(src|local\/etc))|nix)\/|\/((site|dist)-packages|node_modules|pkgs|pkg\/mod|registry|R|texmf-dist)\//;
/** A header without a body occurs in source code. A seed of NATS counts only with its header or alone, because proteins have the same letters. */
const privateKey =
  /-----BEGIN [A-Z\d ]{0,20}PRIVATE KEY[^]{0,200}?[A-Za-z\d+/]{60}|PuTTY-User-Key-File-\d: \w|AGE-SECRET-KEY-1[A-Z\d]{58}|NKEY SEED-+\s+S[UAO][A-Z2-7]{56}|^S[UAO][A-Z2-7]{56}\s*$/;

type Syntax = 'setting' | 'source' | 'shell' | 'variable';

/**
 * The endings of the names of secrets, and the patterns below in which each counts. They differ, because a name such as `SORT_KEY` is common
 * in source code. The patterns for settings and for source code ignore case.
 */
const secretEndings: ReadonlyArray<readonly [endings: string, syntaxes: readonly Syntax[]]> = [
  ['PASSWORD|SECRET|TOKEN', ['setting', 'source', 'shell']],
  ['PASSWD|PASSPHRASE|CRED(ENTIAL)?S|(API|ACCESS)_?KEY', ['setting', 'source']],
  ['_KEY|_PASS', ['setting', 'shell', 'variable']],
  ['_PWD', ['setting', 'shell']],
  ['_PAT', ['setting', 'variable']],
  ['PASS|_CRED(ENTIAL)?|AUTH(ORIZATION)?|COOKIE|BEARER|_SAS|_PW|USERPWD?|(ACCOUNT|\\b)KEY', ['setting']],
  ['WEBHOOK', ['shell']],
  ['_DSN', ['variable']],
];

/** Returns the source of a pattern that matches the ending of a secret's name, followed by `rest`. */
function joinEndings(syntax: Syntax, rest: RegExp): string {
  const endings = secretEndings.filter(([, syntaxes]) => syntaxes.includes(syntax)).map(([ending]) => ending);
  return `(${endings.join('|')})${rest.source}`;
}

const secretValue = new RegExp(
  String.raw`^(export )?[A-Z\d_]+${joinEndings('variable', /=["']?[^\s"'$]/)}|<(password|passphrase)>[^<$]|"auths"[^]{0,400}?"auth"\s*:\s*"[^"]`,
  'm',
);
const otherSignInSetting =
  /^(--)?(pass|cookie) |bearer |(password|secret|token)\w*(\s*=\s*\S| to ')|\bsig=|create (\w+ ){0,3}secret|:\/\/(?!git@)[^/\s@]+@|\/t\/[\w-]{8}|^(-u|(--)?(proxy-)?user[ =]).*:/;
/** The settings of tools travel without an option, and have many languages. So a weak sign counts, even in a comment. */
const secretInSetting = new RegExp(
  `${joinEndings('setting', /["'\]]{0,2}[ \t]*(?:[=:,(]|<-)\s*\S/)}|${otherSignInSetting.source}`,
  'im',
);
const otherSignInSource = /bearer [\w.-]{8}|:\/\/[^/\s:@$]+:[^/\s@$]+@/;
/** The weak signs would match most source code. So there, a secret is a long text under a telling name, or in a URL. */
const secretInSource = new RegExp(
  `${joinEndings('source', /"?\s*(=>?|,)\s*"[^\s"$]{8,}"/)}|${otherSignInSource.source}`,
  'i',
);
/** Matches an assignment in any shell, and the default in `${NAME:-default}`, even in a comment. */
const secretInShell = new RegExp(joinEndings('shell', /( ?= ?|:[-=]| )["']?[^\s"'$`]{8}/));
/** Matches the start of a value that is empty, a reference, an object or a version; the special tokens of language models; the options of clang-tidy. */
const harmless =
  /[=:](?=[ \t]*(["']?(\$[{(\w]|[~^]?\d+\.\d+\.)|null\b|true\b|false\b|""|''|\{))|(bos|eos|unk|pad|sep|cls|mask)_token|\bkey(?=:\s+['"]?[a-z]+(-[a-z\d]+)+\.[A-Z][A-Za-z]+['"]?,?\s+value:)/g;

/** Returns whether a path has the name of one of the {@link credentialPlaces}, such as `deploy/.netrc`, or lies below such a name. */
export const namesCredentialPlace = (path: string): boolean => placeInPath.test(path.replace(copyEnding, ''));

/** A file for {@link isCredential}. */
export interface TestedFile {
  readonly bytes: number;
  /** The known tokens of the cluster. */
  readonly tokens?: readonly string[];
  /** Returns the beginning of the file. Without it, only the name counts. */
  readonly readHead: (() => string) | undefined;
}

/** `source`: the person's own code among the settings of a tool. */
export type FileUse = 'software' | 'setting' | 'source' | 'data';

/**
 * Returns whether a file contains a private key or a secret of `das`. Outside installed packages, environment files, secret names and
 * settings count too.
 */
export function isCredential(
  path: string,
  { bytes, readHead, tokens = [] }: TestedFile,
  use: FileUse = 'data',
): boolean {
  const isSoftware = use === 'software';
  const name = getName(path).replace(copyEnding, '');
  const isPackage = isSoftware && packageFolder.test(path);
  if (!isPackage && isEnvironmentName(getName(path))) return true;
  // Only real code is exempt, because no program imports a copy.
  if (!isPackage && secretName.test(name) && !codeName.test(getName(path))) return true;
  const head = decodeSwapFile(readHead?.() ?? '');
  if (head.startsWith(secretBackupMark)) return true;
  // Cryptographic libraries contain keys for their self-tests.
  if (head.includes('\0')) return false;
  if (privateKey.test(head) || containsToken(head, tokens)) return true;
  if (
    use === 'setting' &&
    head !== '' &&
    (bytes > searchedBytesMax || secretInSetting.test(head.replace(harmless, '\n')))
  )
    return true;
  if (use === 'source' && secretInSource.test(head)) return true;
  const isSetting = isSoftware ? isSettingOfSoftware(name, head) : settingName.test(name);
  // People keep their own scripts among the installed ones.
  const isSearched = path.includes('/.local/bin/') || isSetting;
  if (isPackage || !isSearched) return false;
  if (shellName.test(name) && secretInShell.test(head)) return true;
  return secretValue.test(head) || isSecretSetting(name, bytes, () => head.replace(harmless, '\n'));
}

/** Vim's swap file looks binary, but contains the edited lines. Other files stay as they are. */
const decodeSwapFile = (head: string): string => (head.startsWith('b0VIM') ? head.replaceAll('\0', '\n') : head);

const isSettingOfSoftware = (name: string, head: string): boolean =>
  (settingName.test(name) || shellName.test(name)) && !head.startsWith('#!');
