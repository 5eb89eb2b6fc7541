// Generates the lists of docs/internals/schema.md from the statements of the migrations, so that it needs no running Postgres.
import { migrations } from '../../libs/jobs/store-core/dist/database.js';
import { formatText, joinBlocks } from './markdown.mjs';

const unquote = (text) => text.replaceAll("''", "'");

function addRelation(relations, kind, name) {
  relations.set(name, { kind, name, comment: '', columns: new Map(), rules: [] });
  return relations.get(name);
}

/** Each line in the parentheses of `create table` is a column, or the primary key. */
function addTable(relations, name, body) {
  const table = addRelation(relations, 'table', name);
  for (const line of body.trim().split(/,\s*\n\s*/)) {
    if (line.startsWith('primary key')) table.rules.push(line);
    else addColumn(table, line);
  }
}

function addColumn(table, line) {
  const [, name, definition] = /^(\w+) (.+)$/s.exec(line);
  table.columns.set(name, { definition });
}

/** Only their comments name the columns of a view. */
function commentOnColumn(relations, relation, name, comment) {
  const { columns } = relations.get(relation);
  columns.set(name, { ...columns.get(name), comment: unquote(comment) });
}

function dropIndex(relations, name) {
  for (const table of relations.values()) table.rules = table.rules.filter((rule) => !rule.includes(`index ${name} `));
}

/** Each kind of statement, with a function that gets the relations and the groups of the pattern. */
const statementKinds = [
  [/^create table (\w+) \((.*?)\)(?: with \(.*\))?$/s, addTable],
  [/^create view (\w+) /, (relations, name) => addRelation(relations, 'view', name)],
  [/^alter table (\w+) add column (.+)$/s, (relations, table, line) => addColumn(relations.get(table), line)],
  [
    /^create ((?:unique )?index \w+) on (\w+) (.+)$/s,
    (relations, index, table, columns) => relations.get(table).rules.push(`${index} ${columns}`),
  ],
  [
    /^do .*'alter table (\w+) add constraint \w+ check .*\$\$(.+)\$\$/s,
    (relations, table, condition) => relations.get(table).rules.push(`check (${condition})`),
  ],
  [
    /^comment on (?:table|view) (\w+) is\s+'(.*)'$/s,
    (relations, name, comment) => (relations.get(name).comment = unquote(comment)),
  ],
  [/^comment on column (\w+)\.(\w+) is\s+'(.*)'$/s, commentOnColumn],
  [/^drop index (\w+)$/, dropIndex],
  [
    /^create (trigger \w+ after .+?) on (\w+) .*(execute function \w+\(\))$/s,
    (relations, trigger, table, action) => relations.get(table).rules.push(`${trigger} ${action}`),
  ],
  [
    /^insert into |^update |^create or replace function |^alter table \w+ alter column \w+ set storage /,
    () => undefined,
  ],
];

/** @throws Error for an unknown kind of statement, because the page would then be wrong. */
function readRelations() {
  const relations = new Map();
  const statements = migrations.flatMap((one) => one.statements).flatMap((text) => text.split(/;\n(?=comment on )/));
  for (const statement of statements) {
    const [pattern, apply] = statementKinds.find(([known]) => known.test(statement)) ?? [];
    if (pattern === undefined) throw new Error(`tools/reference/schema.mjs cannot read this statement: ${statement}`);
    apply(relations, ...pattern.exec(statement).slice(1));
  }
  return [...relations.values()];
}

function formatColumn([name, { definition, comment = '' }]) {
  const type = definition === undefined ? '' : ` (\`${definition}\`)`;
  return `- \`${name}\`${type}: ${formatText(comment)}`;
}

const formatRelation = ({ name, comment, columns, rules }) => [
  `### \`${name}\``,
  formatText(comment),
  [...columns].map(formatColumn).join('\n'),
  rules.length > 0 && ['```sql', ...rules, '```'].join('\n'),
];

/** Returns the tables and the views. */
export function formatSchema() {
  const relations = readRelations();
  const formatAll = (wanted) => relations.filter(({ kind }) => kind === wanted).map(formatRelation);
  return joinBlocks('## Tables', formatAll('table'), '## Views', formatAll('view'));
}
