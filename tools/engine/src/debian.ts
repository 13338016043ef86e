import {
  type DebianOptions,
  type Engine,
  ensureDebian as ensure,
  type ImageFound,
  keyring,
} from '@rollcall/images';
import { anotherEngine, installMissing } from './install.ts';

const NEED = { what: 'a Debian image built from Debian packages', otherwise: anotherEngine };
const PACKAGES = { mmdebstrap: 'mmdebstrap', [keyring]: 'debian-archive-keyring' };

/**
 * Like `ensureDebian` in @rollcall/images, but installs the required build tools on Debian and Ubuntu.
 * @throws ImageError DEBIAN_FAILED
 * @throws EngineError UNSUPPORTED_MACHINE, INSTALL_FAILED
 */
export async function ensureDebian(engine: Engine, options: DebianOptions): Promise<ImageFound> {
  const prepare = () => installMissing(NEED, PACKAGES, ['ca-certificates'], options.progress);
  return await ensure(engine, { ...options, prepare });
}
