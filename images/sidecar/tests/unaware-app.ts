import { withPackages } from '@rollcall/testkit';

/** Debian's nginx without any part of Rollcall: `/` on two ports, and a file that is sent slowly. */
export const UNAWARE_APP = `${withPackages(['nginx-light'])}
RUN head --bytes=30000 /dev/zero > /slow && chmod 644 /slow
RUN echo 'events {} http { \\
      server { listen 80; location / { return 200 "shop"; } location = /slow { root /; limit_rate 10k; } } \\
      server { listen 81; location / { return 200 "admin"; } } \\
    }' > /etc/nginx/nginx.conf
CMD ["nginx", "-g", "daemon off;"]
STOPSIGNAL SIGQUIT
`;
