/** For Rollcall's own packages. These names may change in any version. */

export { readUpperLayers } from './pushed-image.ts';
export { configuredHost, readFromServer, runOnServer } from './ssh/script.ts';
