// Calls `map` of a built script for the items 0 and 1, and prints the results.
import { pathToFileURL } from 'node:url';

const script = await import(pathToFileURL(process.argv[2]).href);
const map = script.map ?? script.default.map;
for (const item of [0, 1]) console.log(JSON.stringify(await map(item)));
