const identifier = /^[\p{ID_Start}_]\p{ID_Continue}*$/u;
/** Bytecode and extensions can have the tag of their interpreter, as in `a.cpython-311.pyc`. */
const moduleEnding = /\.py$|(\.[\w-]+){0,4}\.(pyc|so)$/;

/** Returns whether `import` can reach a path below an entry of `sys.path`. A folder needs no `__init__.py` to be a package. */
export function isImportable(root: string, path: string, isFolder: boolean): boolean {
  if (path === root) return true;
  const name = isFolder ? path : path.replace(moduleEnding, '');
  return (
    (isFolder || name !== path) &&
    name
      .slice(root.length + 1)
      .split('/')
      .every((one) => identifier.test(one))
  );
}
