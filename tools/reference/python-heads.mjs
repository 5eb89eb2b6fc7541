// Generates the types with which the Python worker reads the heads of its frames. A worker trusts the executor, so only parts of a head
// have a schema. The TypeScript compiler resolves these schemas and the plain interfaces alike.
import { join } from 'node:path';
import ts from 'typescript';

const source = join(import.meta.dirname, '../../libs/runtime/workers/dist/python/heads.d.ts');
const { TypeFlags, SymbolFlags } = ts;
const scalars = [
  [TypeFlags.String, 'str'],
  [TypeFlags.BooleanLike, 'bool'],
  [TypeFlags.Unknown, 'Any'],
];

const capitalize = (name) => name[0].toUpperCase() + name.slice(1);
const formatUnion = (types) => (types.length === 1 ? types[0] : `Union[${types.sort().join(', ')}]`);

class Translator {
  /** The fields of each `TypedDict` by its name. Each comes after those that it uses. */
  dicts = new Map();

  constructor(checker) {
    this.checker = checker;
  }

  /** `name` is the name of the field. An object without a name of its own gets this one. */
  translate(type, name) {
    const { checker } = this;
    if (type.flags === TypeFlags.Any) throw new Error(`the type of ${name} is unknown: run npm run build`);
    const scalar = scalars.find(([flags]) => (type.flags & flags) !== 0);
    if (scalar !== undefined) return scalar[1];
    // TypeScript has one type for all numbers. Only durations have fractions, and their names end with their unit.
    if ((type.flags & TypeFlags.NumberLike) !== 0) return name.endsWith('Ms') ? 'float' : 'int';
    const members = type.isUnion() ? type.types.filter(({ flags }) => flags !== TypeFlags.Undefined) : [type];
    if (members.every((one) => one.isStringLiteral()))
      return `Literal[${members
        .map(({ value }) => `'${value}'`)
        .sort()
        .join(', ')}]`;
    if (type.isUnion()) return formatUnion([...new Set(members.map((one) => this.translate(one, name)))]);
    if (checker.isArrayLikeType(type)) return `list[${this.translate(type.getNumberIndexType(), name)}]`;
    if (type.getStringIndexType()) return `dict[str, ${this.translate(type.getStringIndexType(), name)}]`;
    const fields = type.getProperties().map((field) => this.#translateField(field));
    if (type.aliasTypeArguments?.[0].aliasSymbol?.name === 'Record') return `dict[str, ${fields[0].value}]`;
    return this.#declare(type.isClassOrInterface() ? type.symbol.name : capitalize(name), fields);
  }

  #translateField(field) {
    const type = this.checker.getTypeOfSymbol(field);
    // JSON omits a field whose value is undefined.
    const isOptional = (field.flags & SymbolFlags.Optional) !== 0 || type !== this.checker.getNonNullableType(type);
    const value = this.translate(type, field.name);
    return { value, text: `'${field.name}': ${isOptional ? `Opt[${value}]` : value}` };
  }

  #declare(name, fields) {
    // The order of the compiler depends on the other types that it has seen.
    const texts = fields.map(({ text }) => text).sort();
    if (String(this.dicts.get(name) ?? texts) !== String(texts))
      throw new Error(`two types in ${source} have the name ${name}: declare one of them as an interface`);
    this.dicts.set(name, texts);
    return name;
  }
}

/** Uses the functional syntax, because `from` is a keyword. */
function formatDict([name, fields]) {
  const lines = [`${name} = TypedDict('${name}', {`];
  for (const field of fields) {
    const last = lines.at(-1);
    if (last.length + field.length > 116) lines.push(`    ${field},`);
    else lines[lines.length - 1] += `${last.endsWith('{') ? '' : ' '}${field},`;
  }
  return `${lines.join('\n').slice(0, -1)}})`;
}

/** Returns the text of the module `das_worker.heads`. */
export function formatPythonHeads() {
  const program = ts.createProgram([source], {
    strict: true,
    types: [],
    lib: ['lib.esnext.d.ts'],
    module: ts.ModuleKind.NodeNext,
  });
  const checker = program.getTypeChecker();
  const translator = new Translator(checker);
  for (const head of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(source))))
    translator.translate(checker.getDeclaredTypeOfSymbol(head), head.name);
  const parts = [...translator.dicts].flatMap(([name, fields]) => (fields.includes("'part': str") ? [name] : []));
  return `"""Do not edit: \`node tools/generate-docs.mjs\` generates this module from libs/runtime/workers/src/python/heads.ts. Workers do
not receive it, so import it only under \`if TYPE_CHECKING:\`."""

# ruff: noqa: UP013
# fmt: off
from typing import Any, Literal, TypedDict, Union

from typing_extensions import NotRequired as Opt

${[...translator.dicts].map(formatDict).join('\n')}
PartHead = ${formatUnion(parts)}
`;
}
