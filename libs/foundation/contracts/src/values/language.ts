import { z } from 'zod';
import { languages } from './runtimes.js';

export const languageSchema = z.enum(languages).describe('python; javascript: also TypeScript; command: any program');
