// The `das` command of a clone, after the launcher has checked the build. Unlike the package, a clone does not ask before a download.
const { createProcessIo, protectStandardStreams, runCli } = require('../dist/cli.js');

protectStandardStreams();
const io = {
  ...createProcessIo({ ...process.env }),
  program: require.resolve('../dist/das.js'),
  isClone: true,
};
// If the command never finishes, the process must not report a success.
process.exitCode = 1;
void runCli(process.argv.slice(2), io).then((code) => (process.exitCode = code));
