export { restToken, testApi } from './test-api.js';
