// @tier ci
import { testEffects } from './property.js';

testEffects({ calm: 12, losses: 2 });
