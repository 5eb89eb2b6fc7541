// Generates docs/reference/paths.md from the lists of libs/clients/private-files.
import { credentialPlaces } from '../../libs/clients/private-files/dist/core/credentials.js';
import {
  cachePlaces,
  downloadPlaces,
  logPlaces,
  settingPlaces,
  softwarePlaces,
} from '../../libs/clients/private-files/dist/core/home-places.js';
import { tempCaches } from '../../extensions/workspace/mount/dist/temp-files.js';
import { joinBlocks } from './markdown.mjs';

const sections = [
  ['Secrets', 'No other machine gets these, unless `--include` names exactly that place.', credentialPlaces],
  ['Software', 'Other machines read these, and keep them for your next job.', softwarePlaces],
  ['Settings', 'Other machines read these, except files that look as if they contain a secret.', settingPlaces],
  ['Downloads', 'Other machines read these. An item that changes one runs on your machine.', downloadPlaces],
  [
    'Caches',
    'Other machines read these, and discard their changes. The same holds for bytecode in `__pycache__`, for the caches of build tools in `node_modules`, and for `/var/cache/fontconfig`.',
    cachePlaces,
  ],
  [
    'Logs',
    'These folders look empty on other machines, unless your job names them. New logs are discarded.',
    logPlaces,
  ],
  [
    'Temporary files',
    'If you have not set `$TMPDIR`, other machines discard these entries of theirs. An item that leaves any other entry runs on your machine.',
    tempCaches,
  ],
];

const formatPlaces = (places) => places.map((place) => `\`${place}\``).join(', ');

export const formatPaths = () =>
  joinBlocks(
    '# Places in your home',
    'These lists belong to [the rules for paths](workspace.md#paths). Each place is relative to your home. All other hidden entries are private.',
    sections.map(([title, text, places]) => [`## ${title}`, text, formatPlaces(places)]),
  );
