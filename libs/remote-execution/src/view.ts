// A separate entry point, because it loads the sandbox library, which most commands of `das` do not need.
export { hidesSockets, probeView } from './view/probe-view.js';
export { ViewEndedError } from './view/ports.js';
export { addViewVariables } from './view/view-plan.js';
export { ViewLauncher } from './view/view-launcher.js';
export { SoftwareViews } from './view/software-views.js';
export { ViewTemplate } from './view/view-template.js';
