// The transformer of swc, with one cache for all projects. Its own cache key contains the folder of the project.
const { createHash } = require('node:crypto');
const { version } = require('@swc/core/package.json');
const { createTransformer } = require('@swc/jest');

exports.createTransformer = (options) => {
  // The transformer changes its options while it works.
  const settings = JSON.stringify([version, options]);
  const getCacheKey = (source, file, { instrument }) =>
    createHash('sha1').update([settings, file, instrument, source].join('\0')).digest('hex');
  return { ...createTransformer(options), getCacheKey };
};
