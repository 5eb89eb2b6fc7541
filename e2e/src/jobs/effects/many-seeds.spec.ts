// @tier release
import { testEffects } from './property.js';

testEffects({ calm: 120, losses: 16 }, 1);
