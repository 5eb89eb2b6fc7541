export { type Pin, listArchives, sumBytes } from './core/pins.js';
export {
  type InstallOptions,
  type PortableProgram,
  findPin,
  installPrograms,
  providePortableProgram,
} from './programs.js';
