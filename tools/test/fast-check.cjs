// Jest resolves `fast-check` to this file. So all properties use the seed of the run, and only their files load the library.
const fastCheck = require('../../node_modules/fast-check/lib/fast-check.js');

fastCheck.configureGlobal({ seed: globalThis.dasTestRun.seed });
module.exports = fastCheck;
