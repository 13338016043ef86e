/** Labels every resource of a stage with the stage's ID. */
export const STAGE_LABEL = 'rollcall.test';
/** Identifies the process that created a resource, in the format of `ownerOf`. */
export const OWNER_LABEL = 'rollcall.test.owner';
