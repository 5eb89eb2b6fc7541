// Generates docs/reference/paths.md from the lists of libs/workspace.
import { credentialPlaces } from '../../libs/workspace/dist/core/copies/credentials.js';
import { cachePlaces, settingPlaces, softwarePlaces } from '../../libs/workspace/dist/core/copies/home-places.js';
import { joinBlocks } from './markdown.mjs';

const sections = [
  ['Secrets', 'No other machine gets these, unless `--include` names exactly that place.', credentialPlaces],
  ['Software', 'Other machines read these, and keep them for your next job.', softwarePlaces],
  ['Settings', 'Other machines read these, except files that look as if they contain a secret.', settingPlaces],
  ['Caches', 'Other machines read these. Their changes are discarded.', cachePlaces],
];

const formatPlaces = (places) => places.map((place) => `\`${place}\``).join(', ');

export const formatPaths = () =>
  joinBlocks(
    '# Places in your home',
    'These lists belong to [the rules for paths](../guides/jobs/sandbox.md#paths). Each place is relative to your home. All other hidden entries are private.',
    sections.map(([title, text, places]) => [`## ${title}`, text, formatPlaces(places)]),
  );
