import type { Operation } from '@das/contracts';
import type { ServiceBus } from '../ports/service-bus.js';

/**
 * Requests all pages of a list of nodes, one after another. The timeout applies to each page.
 * @throws Fault like `request`.
 */
export async function requestPages<Page extends { readonly next?: string | undefined }>(
  bus: Pick<ServiceBus, 'request'>,
  operation: Operation<{ after?: string | undefined }, Page>,
  options?: Parameters<ServiceBus['request']>[2],
): Promise<Page[]> {
  const pages: Page[] = [];
  let after: string | undefined;
  do {
    const { body } = await bus.request(operation, after === undefined ? {} : { after }, options);
    pages.push(body);
    after = body.next;
  } while (after !== undefined);
  return pages;
}
