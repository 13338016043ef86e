import { readFileSync } from 'node:fs';
import { only, withFile, withPackages } from '@rollcall/testkit';

const CODE = readFileSync(new URL('rehearsal-app/shop.py', import.meta.url), 'utf8');

export const SHOP = `${withPackages(['gunicorn', 'python3-django', 'python3-psycopg', 'python3-pymysql'], 'rollcall/debian:trixie')}
RUN cd /usr/lib/python3/dist-packages/django && rm -r contrib conf/locale/[!e_]*
${withFile('/shop.py', CODE)} && mkdir -p /store/migrations && touch /store/migrations/__init__.py && chown -R 1000 /store
${only('/shop.py /store /usr/bin/python3* /usr/bin/gunicorn /usr/lib/python3* /usr/lib/*/libpq.so* /usr/sbin/ldconfig')}
ENV PYTHONUNBUFFERED=1 USER=shop
USER 1000
EXPOSE 8000
CMD ["gunicorn", "--bind", ":8000", "shop"]`;

/** Django's operations. */
export const sql = (statement: string) => `RunSQL(${JSON.stringify(statement)})`;
export const DROP_PHONE = 'RemoveField("customer", "phone")';

export function shopService(image: string, engine: string, migrations: readonly string[], variables = {}) {
  return {
    image,
    environment: { ENGINE: engine, MIGRATIONS: JSON.stringify(migrations), ...variables },
    ...(engine === 'sqlite3' ? { volumes: ['data:/data'] } : { depends_on: ['db'] }),
    'x-rollcall': { route: '/', 'before-deploy': 'python3 shop.py', 'rehearse-paths': ['/customers'] },
  };
}
