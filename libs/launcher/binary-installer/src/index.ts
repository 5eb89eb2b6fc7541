export { type Pin, listArchives, sumBytes } from './core/pins.js';
export { type PortableProgram, findPin, installPrograms, providePortableProgram } from './programs.js';
