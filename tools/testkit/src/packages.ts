const INSTALL = 'DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends';
const APT_SETTINGS = [
  // Parsing the lists again takes longer than most installations.
  'Dir::Cache::srcpkgcache "srcpkgcache.bin";',
  'Acquire::Retries "5";',
  'DPkg::Options:: "--force-unsafe-io";',
].join(' ');
/** debconf's hook unpacks every package once more, to find questions that nobody answers. */
const UPDATE = `cd /etc/apt/apt.conf.d && rm -f 70debconf && echo '${APT_SETTINGS}' > zz-tests && apt-get update`;

/**
 * The start of a Dockerfile that installs Debian packages. All such images share the layer with apt's lists.
 *
 * @param from `rollcall/debian:trixie` for an image that has nothing of Rollcall
 */
export function withPackages(packages: readonly string[], from = 'rollcall/os'): string {
  const install = `${INSTALL} ${packages.join(' ')}`;
  // The cached lists may name versions that the archive no longer has.
  return `FROM ${from}\nRUN ${UPDATE}\nRUN ${install} || { apt-get update && ${install}; }\n`;
}

/** A Dockerfile for the browser. The tests and the lab share it, because the installation is slow. */
export const CHROMIUM = withPackages(['chromium', 'fonts-dejavu-core']);

/** The start of a Dockerfile with PostgreSQL 17. Its packages are only unpacked, because they depend on LLVM and Perl. */
export const POSTGRESQL = `${withPackages(['libicu76', 'libpq5', 'libreadline8t64', 'libxml2'], 'rollcall/debian:trixie')}
RUN get='apt-get download postgresql-17 postgresql-client-17'; $get || { apt-get update && $get; }
RUN for file in *.deb; do dpkg-deb --extract $file /; done && rm -r /usr/lib/postgresql/17/lib/bitcode /usr/lib/postgresql/17/lib/llvmjit* \\
  && useradd postgres
`;

/**
 * Continues a Dockerfile with only these paths, their libraries and a shell. Every deploy exports the app's image, so
 * its size dominates a test.
 */
export function only(paths: string): string {
  return `RUN set -eu; paths="$(echo /etc /usr/bin/sh /usr/bin/dash /usr/share/zoneinfo ${paths})"; \\
  libraries=$(find $paths -type f -executable -o -name '*.so*' | xargs ldd 2> /dev/null | grep -o '/[^ ]* (' | tr -d '(' | sort -u); \\
  mkdir -p /only/usr/lib /only/usr/lib64; mkdir -m 1777 /only/tmp; find / -maxdepth 1 -type l -exec cp -a {} /only ';'; \\
  cp -aL --parents $(echo "$libraries" | sed 's|^/lib|/usr/lib|') /only; cp -a --parents --remove-destination $paths /only
FROM scratch
COPY --from=0 /only/ /
`;
}

/** A Dockerfile step that writes a text file. */
export function withFile(path: string, text: string): string {
  return `RUN echo ${Buffer.from(`${text}\n`).toString('base64')} | base64 --decode > ${path}`;
}
