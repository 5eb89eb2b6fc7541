import * as fc from 'fast-check';

/** Each character of a name stands for one byte, so a name need not be UTF-8. `data` and `kept.txt` exist on the client. */
const name = fc.constantFrom(
  ...['a', 'b', 'data', 'kept.txt', '.git', '.GIT', '.das', '..x', '-rf', '{#}', ' ', 'a\nb', '\u001b[2J', '..\\x'],
  ...['\u00e9', '\u00e9'.repeat(255), 'x'.repeat(255)],
);
const target = fc.constantFrom('/', '/etc/passwd', '..', '.', 'a', '../../outside');

/** One action of {@link treeScript}, in the folder that the previous actions have entered. */
const action = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(fc.constant('file'), name, fc.constantFrom(0, 1, 100_000)) },
  { weight: 2, arbitrary: fc.tuple(fc.constant('enter'), name, fc.constantFrom(1, 1, 1, 2, 20, 70, 3_000)) },
  fc.tuple(fc.constant('sparse'), name, fc.constantFrom(2 ** 20, 2 ** 29)),
  fc.tuple(fc.constantFrom('symlink', 'link'), name, target),
  fc.tuple(fc.constantFrom('pipe', 'socket'), name, fc.constant(0)),
  fc.tuple(fc.constant('chmod'), fc.constant('.'), fc.constantFrom(0, 0o100, 0o500)),
  fc.tuple(fc.constantFrom('start', 'home'), fc.constant('.'), fc.constant(0)),
);

/** The actions that create a random tree of files. */
export const tree = fc.array(action, { minLength: 1, maxLength: 12, size: 'max' });

/** Performs the actions in the parameter `tree`. An action that the system refuses is skipped. */
export const treeScript = `import os, stat

def enter(name, depth):
    for _ in range(depth):
        os.makedirs(name, exist_ok=True)
        os.chdir(name)

def write(name, size, is_sparse):
    with open(name, "xb") as file:
        file.truncate(size) if is_sparse else file.write(b"x" * size)

def map(item, params):
    start = os.getcwd()
    actions = {
        "enter": enter,
        "file": lambda name, size: write(name, size, False),
        "sparse": lambda name, size: write(name, size, True),
        "symlink": lambda name, target: os.symlink(target, name),
        "link": lambda name, target: os.link(target, name),
        "pipe": lambda name, _: os.mkfifo(name),
        "socket": lambda name, _: os.mknod(name, stat.S_IFSOCK | 0o600),
        "chmod": os.chmod,
        "start": lambda *_: os.chdir(start),
        "home": lambda *_: os.chdir(os.environ["HOME"]),
    }
    for action, name, value in params["tree"]:
        try:
            actions[action](name.encode("latin-1"), value)
        except OSError:
            pass
`;
