const INSTALL = 'DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends';
/** apt's parsed lists are kept, because parsing them again takes longer than most installations. */
const UPDATE = `echo 'Dir::Cache::srcpkgcache "srcpkgcache.bin"; Acquire::Retries "5";' > /etc/apt/apt.conf.d/zz-tests && apt-get update`;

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
