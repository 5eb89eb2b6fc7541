/** The tests that every implementation of the store must pass. Other packages import them from `@das/store-core/testing/contract`. */
export { resultStoreContract, type StoreHarness } from './contract/result-store.contract.js';
export {
  Scenario,
  encodeText,
  createLines,
  mapRow,
  node1,
  none,
  createJobSpec,
  decodeText,
} from './contract/scenario.js';
