// @tier release
import { testEffects } from './property.js';

testEffects({ calm: 120, pauses: 6, losses: 16 }, 1);
