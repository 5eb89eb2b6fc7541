import type { ServiceDefinition, ServiceName } from '@das/platform';

/**
 * Loads a service from its own app, and gives the executor the extension for workspace jobs. This is the only place where one app imports
 * another, and the only one that imports the extension.
 * @throws Error if the service is not built.
 */
export async function loadService(name: ServiceName): Promise<ServiceDefinition> {
  // The bundler finds all services by this pattern, so the path must stay in this form.
  const { service } = (await import(`../../${name}/dist/service.js`)) as { readonly service: ServiceDefinition };
  if (name !== 'executor') return service;
  const { WorkspaceModule } = await import('@das/workspace-executor');
  return { ...service, extensions: [WorkspaceModule] };
}
