/* The entry point `@das/workers/command`. With it, a client shows a command exactly as a worker reads it. */
export { type RenderedCommand, type RenderedItem, createRenderer, fillPaths, fillText, quoteWord } from './render.js';
export { compileShell, findShellFields } from './shell-template.js';
