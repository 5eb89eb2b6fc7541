import type { Project } from '../project.js';
import { javascriptProjects } from './javascript.js';
import { layoutProjects } from './layouts.js';
import { typescriptProjects } from './typescript.js';

const all = { ...javascriptProjects, ...typescriptProjects, ...layoutProjects };
export type ProjectName = keyof typeof all;
export const projects: Readonly<Record<ProjectName, Project>> = all;
