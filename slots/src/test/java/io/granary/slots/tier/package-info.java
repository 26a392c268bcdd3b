/** Which command runs which tests, and which programs of the machine a test may use. See docs/internals/testing.md. */
package io.granary.slots.tier;
