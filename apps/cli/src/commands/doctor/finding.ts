export type { Finding } from '@das/contracts';
