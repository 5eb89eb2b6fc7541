// Lints the Python files and checks their format. With `--write`, formats them instead of reporting them.
// The npm package of Ruff has no command line and reads no files. So this script selects the files that ruff.toml names.
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { parse } from 'smol-toml';
import { globSync } from 'tinyglobby';

// V8 would spend 6 s optimizing the WebAssembly of Ruff, for a check that takes 0.5 s.
setFlagsFromString('--no-wasm-tier-up --no-wasm-dynamic-tiering');
const { PositionEncoding, Workspace } = await import('@astral-sh/ruff-wasm-nodejs');

const settings = parse(readFileSync('tools/lint/ruff.toml', 'utf8'));
const ruff = new Workspace(settings, PositionEncoding.Utf16);
const findFiles = (patterns) => globSync(patterns, { ignore: ['**/{node_modules,dist}/**', ...settings.exclude] });
const unformatted = findFiles(settings.format.exclude);
const exemptions = Object.entries(settings.lint['per-file-ignores']).flatMap(([pattern, prefixes]) =>
  findFiles(pattern).flatMap((file) => prefixes.map((prefix) => ({ file, prefix }))),
);

function lint(file, text) {
  return ruff
    .check(text)
    .filter(({ code }) => !exemptions.some((exempt) => exempt.file === file && code?.startsWith(exempt.prefix)))
    .map(({ code, message, start_location: at }) => `${file}:${at.row}:${at.column}: ${code} ${message}`);
}

function format(file, text) {
  const formatted = unformatted.includes(file) ? text : ruff.format(text);
  if (formatted === text) return [];
  if (!process.argv.includes('--write')) return [`${file}: the file is not formatted; run: npm run format`];
  writeFileSync(file, formatted);
  return [];
}

const findings = findFiles(settings.include).flatMap((file) => {
  const text = readFileSync(file, 'utf8');
  const found = lint(file, text);
  // The formatter rejects a file with a syntax error.
  return found.some((line) => line.includes('invalid-syntax')) ? found : [...found, ...format(file, text)];
});
for (const finding of findings) console.error(finding);
process.exitCode = findings.length === 0 ? 0 : 1;
