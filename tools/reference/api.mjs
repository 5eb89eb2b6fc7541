// Generates the lists of docs/reference/rest.md and the requests in docs/reference/nats.md from the table of operations.
import { z } from 'zod';
import { openApiDocument } from '../../apps/job-splitter/dist/operations/openapi.js';
import { api, submissionSchema } from '../../libs/foundation/contracts/dist/index.js';
import { formatField, formatFields, formatType } from './fields.mjs';
import { toAnchor } from '../../docs/.vitepress/anchor.mjs';
import { formatSentence, joinBlocks } from './markdown.mjs';

/** The headings of the modules of the table. Operations of other modules appear under the last heading. */
const headings = {
  submissions: 'Submit jobs',
  jobs: 'Manage jobs',
  running: 'Running items',
  results: 'Results',
  'open-jobs': 'Open jobs',
  'ended-jobs': 'Ended jobs',
  'consumer-groups': 'Consumer groups',
  objects: 'Objects',
  locks: 'Locks',
  cluster: 'Cluster',
  policies: 'Policies',
  joining: 'Admit machines',
  tokens: 'Tokens',
  'file-service': 'Files of workspace jobs',
  dashboard: 'Dashboard',
};
const modules = await Promise.all(
  Object.keys(headings).map((name) => import(`../../libs/foundation/contracts/dist/api/${name}.js`)),
);
const findHeading = (id) => Object.values(headings).at(modules.findIndex((module) => id in module));

const privateMark = '**Private.** ';

function formatBody([type, { schema }]) {
  return [`**Body** (\`${type}\`): ${formatType(schema)}`, formatFields(schema)];
}

function formatReply([type, { schema }]) {
  const fields = formatFields(schema);
  return fields && [`<details><summary>Fields of the reply (${type})</summary>`, fields, '</details>'];
}

function formatOperation({ route, summary, security, parameters, requestBody, responses, ...marks }) {
  const statuses = Object.entries(responses).filter(([status]) => status !== 'default');
  // All statuses of an operation have the same content.
  const replies = Object.entries(statuses[0][1].content ?? {});
  const types = replies.map(([type, { schema }]) =>
    type === 'application/json' ? `${formatType(schema)} (\`${type}\`)` : `\`${type}\``,
  );
  const meanings = statuses.map(([status, { description }]) => `- ${status}: ${formatSentence(description)}`);
  return [
    `### ${route}`,
    `${marks['x-internal'] ? privateMark : ''}${formatSentence(summary)}${security ? ' It needs no token.' : ''}`,
    parameters.map((parameter) => formatField(parameter)).join('\n'),
    Object.entries(requestBody?.content ?? {}).map(formatBody),
    `**Reply:** ${types.join(' or ') || 'no body'}`,
    statuses.some(([, { description }]) => description !== 'the reply') && meanings.join('\n'),
    replies.map(formatReply),
  ];
}

/** Returns the page of the REST API. */
export function formatRest() {
  const { paths, components } = openApiDocument();
  const operations = Object.keys(paths)
    .sort()
    .flatMap((path) =>
      Object.entries(paths[path]).map(([method, one]) => ({ ...one, route: `${method.toUpperCase()} ${path}` })),
    );
  return joinBlocks(
    Object.values(headings).map((heading) => [
      `## ${heading}`,
      operations.filter(({ operationId }) => findHeading(operationId) === heading).map(formatOperation),
    ]),
    '## Types',
    Object.entries(components.schemas).map(([name, schema]) => [`### ${name}`, formatFields(schema)]),
  );
}

function formatRequest({ bus, summary, http, private: isPrivate }) {
  const { properties, required } = z.toJSONSchema(bus.request, { io: 'input', target: 'openapi-3.0' });
  const isSubmission = 'params' in properties;
  const own = Object.entries(properties).filter(([name]) => !isSubmission || !(name in submissionSchema.shape));
  const route = http ? ` REST: [\`${http}\`](rest.md#${toAnchor(http.split('?')[0])}).` : '';
  return [
    `### ${bus.name}`,
    `${isPrivate ? privateMark : ''}${formatSentence(summary)}${route}`,
    [
      isSubmission && '- The fields of a [submission](rest.md#submission).',
      formatFields({ properties: Object.fromEntries(own), required }),
    ]
      .filter(Boolean)
      .join('\n'),
  ];
}

/** Returns the list of the requests over NATS. */
export function formatNats() {
  const requests = Object.values(api)
    .filter(({ bus }) => bus !== undefined)
    .sort((a, b) => a.bus.name.localeCompare(b.bus.name, 'en'));
  return joinBlocks(requests.map(formatRequest));
}
