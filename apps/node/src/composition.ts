import type { ServiceDefinition, ServiceName } from '@das/platform';

/**
 * Loads a service from its own app, and gives it the extension for workspace jobs. This is the only place where one app imports another,
 * and the only one that imports the extension.
 * @throws Error if the service is not built.
 */
export async function loadService(name: ServiceName): Promise<ServiceDefinition> {
  // The bundler finds all services by this pattern, so the path must stay in this form.
  const { service } = (await import(`../../${name}/dist/service.js`)) as { readonly service: ServiceDefinition };
  return { ...service, extensions: await loadExtensions(name) };
}

async function loadExtensions(name: ServiceName): Promise<NonNullable<ServiceDefinition['extensions']>> {
  if (name === 'executor') return [(await import('@das/workspace-executor')).WorkspaceModule];
  return name === 'job-splitter' ? [(await import('@das/workspace-api')).WorkspaceApiModule] : [];
}
