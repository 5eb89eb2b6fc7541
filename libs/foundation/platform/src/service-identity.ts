export interface ServiceIdentity {
  readonly node: string;
  readonly service: string;
}
