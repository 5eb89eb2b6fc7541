// A separate entry point, because it loads the sandbox library, which most commands of `das` do not need.
export type { ViewObstacle } from './view/obstacles.js';
export { probeView } from './view/probe-view.js';
export { ViewEndedError } from './view/errors.js';
export { addViewVariables } from './view/view-plan.js';
export { ViewLauncher, type ViewLauncherOptions, type ViewProcess } from './view/view-launcher.js';
