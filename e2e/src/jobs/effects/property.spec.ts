// @tier ci
import { testEffects } from './property.js';

testEffects({ calm: 12, pauses: 1, losses: 2 });
