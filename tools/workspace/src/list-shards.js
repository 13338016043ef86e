/** Prints the numbers of the nightly shards as JSON, for a workflow's matrix. */

import { nightlyShards } from './test-plan.js';

console.log(JSON.stringify(nightlyShards().map((_, index) => index + 1)));
