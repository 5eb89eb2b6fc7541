/** Explains failures of packages with native code that was built for another platform. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

const platform = `${process.platform}-${process.arch}`;
const advice = `install the packages on a machine like this node, or with npm install --os=${process.platform} --cpu=${process.arch}, and submit the job again`;

let packageFolder;

/** `bundle`: the folder with the files of the job's code, if it has one. */
export const setPackageFolder = (bundle) => {
  packageFolder = bundle && join(bundle, 'node_modules');
};

/** Returns a hint if a native addon is the probable cause of an error, and otherwise undefined. */
export function explainAddon(thrown) {
  const node = `this node is ${platform} with Node.js ${process.versions.node}`;
  if ([thrown, thrown?.cause].some((error) => error?.code === 'ERR_DLOPEN_FAILED'))
    return `a native addon was built for another platform or needs a missing library; ${node}: ${advice}`;
  // Many packages have one dependency for each platform, and throw their own error if the right one is missing.
  if (packageFolder === undefined || !String(thrown?.stack).includes(packageFolder)) return undefined;
  const [name, target] = findForeignPackage() ?? [];
  return name && `the package ${name} has native code for ${target}, but ${node}: ${advice}`;
}

/** Returns the name and the platform of a package for another platform, unless the bundle also has its variant for this one. */
function findForeignPackage() {
  const names = readdirSync(packageFolder).flatMap((name) =>
    name.startsWith('@') ? readdirSync(join(packageFolder, name)).map((inner) => `${name}/${inner}`) : [name],
  );
  for (const name of names) {
    const family = /^(.*)(?:darwin|linux|win32|freebsd)/.exec(name)?.[1];
    if (family === undefined || names.some((other) => other.startsWith(family + platform))) continue;
    const { os, cpu } = JSON.parse(readFileSync(join(packageFolder, name, 'package.json'), 'utf8'));
    if (os !== undefined && cpu !== undefined && `${os}-${cpu}` !== platform) return [name, `${os}-${cpu}`];
  }
  return undefined;
}
