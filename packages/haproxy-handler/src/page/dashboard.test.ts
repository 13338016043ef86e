import { afterAll, expect, it, vi } from 'vitest';

/** Just enough of a DOM element to render the table of services. The image's browser test uses a real one. */
class Element {
  readonly children: (Element | string)[] = [];
  className = '';

  append(...children: (Element | string)[]): void {
    this.children.push(...children);
  }

  get descendants(): (Element | string)[] {
    return this.children.flatMap((child) =>
      typeof child === 'string' ? child : [child, ...child.descendants],
    );
  }

  get texts(): string[] {
    return this.descendants.filter((each) => typeof each === 'string');
  }
}

vi.stubGlobal('document', { createElement: () => new Element() });
vi.stubGlobal('location', { search: '?open=service:db', pathname: '/rollcall' });
vi.stubGlobal('history', { replaceState: () => undefined });
afterAll(() => vi.unstubAllGlobals());

const PAGE = new URL('../../../../images/haproxy/rootfs/opt/rollcall/haproxy/page/', import.meta.url);
const load = (name: string) => import(new URL(name, PAGE).href);
const { servicesTable } = await load('services.js');
const { setFilter } = await load('view.js');

const ROUTES = {
  store: ['a.example.org', 'shop.example.com'],
  api: ['shop.example.com/api'],
  tenants: ['*.example.com'],
  lookalikes: ['myshop.example.com', 'shop.example.com.au'],
  docs: ['xn--bcher-kva.example/docs'],
  db: ['sni:db.example.org:5432'],
  assets: ['/assets'],
  web: ['/'],
};
const server = { service: 'db', port: 5432, state: 'ready', up: true, inFlight: 0 };

function render(filter: string): Element {
  setFilter(filter);
  return servicesTable({
    services: Object.entries(ROUTES).map(([service, routes]) => ({ service, routes })),
    servers: [
      { ...server, node: 'n1', address: '10.0.0.2' },
      { ...server, node: 'n2', address: 'fd00::2' },
    ],
    requests: [],
    stories: {},
  });
}

const servicesFor = (filter: string) =>
  render(filter).descendants.flatMap((row) =>
    typeof row !== 'string' && row.className === 'service' ? row.texts.slice(0, 1) : [],
  );

it('shows an IPv6 address in brackets', () => {
  expect(render('').texts).toEqual(expect.arrayContaining(['10.0.0.2:5432', '[fd00::2]:5432']));
});

it.each([
  ['https://Shop.example.com:8443/api/x?y', ['store', 'api', 'tenants']],
  [' HTTP://user@shop.example.com./#top ', ['store', 'api', 'tenants']],
  ['https://a.b.example.com', ['tenants']],
  ['https://bücher.example/docs', ['docs']],
  ['postgres://DB.example.org:5432/main', ['db']],
  // Routes without a host apply only if no route of the host covers the path.
  ['https://example.com/assets/a.css', ['assets', 'web']],
  ['https://bücher.example/assets-old', ['docs', 'web']],
  ['http://[fd00::2]:5432', ['web', 'db']],
  ['SHOP.example', ['store', 'api', 'lookalikes']],
  ['sni:db', ['db']],
  ['https://', []],
])('the filter %j finds %j', (filter, services) => {
  expect(servicesFor(filter)).toEqual(services);
});

it('shows only the routes that match a URL', () => {
  const { texts } = render('https://shop.example.com/');
  expect(texts).toContain('shop.example.com');
  expect(texts).not.toContain('a.example.org');
});
