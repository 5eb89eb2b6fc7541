export { computePin } from '@das/platform/basics';
