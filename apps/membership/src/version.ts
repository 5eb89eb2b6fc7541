export { softwareVersion as version } from '@das/contracts';
