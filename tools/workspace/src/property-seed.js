import fc from 'fast-check';

// A fixed seed gives every run the same inputs. Set PROPERTY_SEED to an integer to try others.
fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] || 1) });
