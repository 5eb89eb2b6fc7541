export {
  type KnownFile,
  type WantedExtent,
  listExtents,
  listNextExtents,
  measureExtent,
  selectNeighbours,
} from './core/batches.js';
export { measureClockOffset } from './core/clock-offset.js';
export { LinkMeter } from './core/link-meter.js';
export { PathPatterns } from './core/path-patterns.js';
